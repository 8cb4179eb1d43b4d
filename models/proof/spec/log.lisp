; Raft's log with fixed voters (Raft paper, figure 3). All entries that were ever created form a tree, and a log is the
; path from the root to its last entry. So a batch is a longer jump, and a snapshot only forgets a part of the path.
; `enter`, `vote-for` and `store` happen when their writes become durable. A leader may send an entry before it stores it.
(sorts Term Index Position Command)
(order earlier Term)
(order below Index)
(constant root Position 0)
(field term-of Position Term 64 64)
(field index-of Position Index 0 64)
(axiom root-is-first (forall ((t Term) (i Index)) (and (not (earlier t (term-of root))) (not (below i (index-of root))))))

; On the disk: the ballot, and the end of the log.
(local term Term) (local vote Node) (local last Position)
; In memory: the role, and the end of a leader's log.
(local stands Bool) (local leads Bool) (local tip Position)

; p is on the path to q, or is q.
(fact prefix ((p Position) (q Position)) (and (= _p root) (= _q root)))
(fact carries ((p Position) (x Command)))
; The log of the leader of term t has p.
(fact owns ((t Term) (p Position)) (and (= _t (term-of root)) (= _p root)))
(fact asked ((c Node) (t Term) (p Position)))
(fact voted ((v Node) (t Term) (c Node)))
; v has stored the log of the leader of t up to i.
(fact acked ((v Node) (t Term) (i Index)))
; The log of the leader of t is committed up to i.
(fact decided ((t Term) (i Index)))
; p was committed in term t or earlier. A server needs this fact to apply p, or to have a snapshot at p.
(fact committed ((t Term) (p Position)) (= _p root))
; Only the proof uses these: who has won a term, who has left one, and who has stored an entry in the entry's own term.
(fact leader ((t Term) (l Node)))
(fact left ((v Node) (t Term)))
(fact holds ((v Node) (p Position)))
(fact replicated ((p Position)))

(define up-to ((p Position) (i Index)) (not (below i (index-of p))))
(define cannot-commit ((p Position)) (forall ((q Set))
  (=> (majority q) (exists ((v Node)) (and (member v q) (left v (term-of p)) (not (holds v p)))))))

(initially (and (= term (term-of root)) (= vote nobody) (= last root) (not stands) (not leads)))

(action enter ((t Term) (as-candidate Bool))
  (guard term-grows (earlier term t))
  (set term t) (set vote nobody) (set stands as-candidate) (set leads false) (set tip root)
  (extend left (and (= _v me) (earlier _t t)))
  (extend asked (and as-candidate (= _c me) (= _t t) (= _p last)))
  (extend committed (and (= _t t) (committed term _p))))

(action vote-for ((c Node) (p Position))
  (guard was-asked (asked c term p))
  (guard votes-once (or (= vote nobody) (= vote c)))
  (guard is-up-to-date
    (or (earlier (term-of last) (term-of p)) (and (= (term-of last) (term-of p)) (up-to last (index-of p)))))
  (set vote c)
  (add voted me term c))

(action win ((q Set))
  (guard is-candidate stands)
  (guard has-majority (majority q))
  (guard votes-are-real (every v q (voted v term me)))
  (set stands false) (set leads true) (set tip last)
  (add leader term me)
  (extend owns (and (= _t term) (prefix _p last))))

; A crash does the same.
(action resign () (set stands false) (set leads false) (set tip root))

(action create ((p Position) (x Command))
  (guard is-leader leads)
  (guard is-of-this-term (= (term-of p) term))
  (guard is-at-the-end (below (index-of tip) (index-of p)))
  (set tip p)
  (add owns term p) (add carries p x)
  (extend prefix (and (= _q p) (or (= _p p) (prefix _p tip)))))

; The log on the disk now ends at p, after an append or a snapshot.
(action store ((p Position) (replaced Position))
  (guard leader-has-it (owns term p))
  (guard truncates-only-on-conflict
    (or (below (index-of last) (index-of p))
        (and (prefix replaced last) (= (index-of replaced) (index-of p)) (distinct replaced p))))
  (set last p) (set stands false))

(action ack ((p Position))
  (guard leader-has-it (owns term p))
  (guard is-durable (prefix p last))
  (add acked me term (index-of p))
  (extend holds (and (= _v me) (= (term-of _p) term) (prefix _p p))))

(action commit ((p Position) (q Set))
  (guard leader-has-it (owns term p))
  (guard is-of-this-term (= (term-of p) term))
  (guard has-majority (majority q))
  (guard acks-are-real (every v q (acked v term (index-of p))))
  (add replicated p)
  (extend committed (and (= _t term) (prefix _p p))))

; The remaining actions only draw conclusions from known facts.
(action read-log ((end Position))
  (extend prefix (and (up-to _p (index-of _q)) (prefix _p end) (prefix _q end)))
  (extend owns (and (= _t (term-of end)) (prefix _p end))))
(action match-leader ((p Position))
  (extend owns (and (= _t term) (owns term p) (prefix _p p))))
(action read-leader ()
  (extend prefix (and (up-to _p (index-of _q)) (owns term _p) (owns term _q))))
(action count-ack ((v Node) (i Index))
  (extend acked (and (= _v v) (below _i i) (acked v _t i))))
(action learn ((i Index))
  (extend committed (and (= _t term) (up-to _p i) (decided term i) (owns term _p))))
(action rely-on ((p Position))
  (extend committed (and (= _t term) (committed term p) (prefix _p p)))
  (extend owns (and (= _t term) (= _p p) (owns term root) (committed term p)))
  (extend decided (and (= _t term) (not (below (index-of p) _i)) (owns term root) (committed term p))))

(invariant tree (and (prefix root root) (forall ((p Position) (q Position))
  (=> (prefix p q) (and (prefix p p) (prefix q q) (prefix root p) (not (earlier (term-of q) (term-of p)))
                        (or (= p q) (below (index-of p) (index-of q))))))))
(invariant paths (forall ((p Position) (q Position) (r Position))
  (=> (and (prefix q r) (up-to p (index-of q))) (= (prefix p r) (prefix p q)))))
(invariant creators (forall ((p Position)) (=> (prefix p p) (owns (term-of p) p))))
(invariant owned (forall ((t Term) (p Position))
  (=> (owns t p) (and (prefix p p) (owns t root) (not (earlier t (term-of p)))))))
(invariant leaders-logs (forall ((t Term) (p Position) (q Position))
  (=> (and (owns t q) (up-to p (index-of q))) (= (owns t p) (prefix p q)))))
(invariant one-command (forall ((p Position) (x Command) (y Command))
  (=> (and (carries p x) (carries p y)) (and (= x y) (prefix p p)))))

(invariant one-request (forall ((c Node) (t Term) (p Position) (q Position))
  (=> (and (asked c t p) (asked c t q)) (and (= p q) (prefix p p) (distinct c nobody)))))
(invariant one-vote (forall ((v Node) (t Term) (c Node) (d Node)) (=> (and (voted v t c) (voted v t d)) (= c d))))
(invariant voters-left (forall ((v Node) (s Term) (t Term) (c Node)) (=> (and (voted v t c) (earlier s t)) (left v s))))
(invariant elected (forall ((t Term)) (=> (and (owns t root) (distinct t (term-of root)))
  (exists ((l Node) (q Set)) (and (leader t l) (majority q) (every v q (voted v t l)))))))
(invariant one-leader (forall ((t Term) (l Node) (m Node))
  (=> (and (leader t l) (leader t m)) (and (= l m) (owns t root)))))

(invariant my-votes (forall ((t Term) (c Node))
  (=> (voted me t c) (and (distinct c nobody) (or (earlier t term) (and (= t term) (= c vote)))))))
(invariant my-past (forall ((t Term)) (= (left me t) (earlier t term))))
(invariant my-terms (forall ((t Term) (p Position) (v Node))
  (=> (or (leader t me) (asked me t p) (voted v t me)) (not (earlier term t)))))
(invariant my-log (prefix last last))
(invariant standing (=> stands (and (distinct term (term-of root)) (not (leader term me)) (asked me term last))))
(invariant leading (=> leads (and (leader term me) (forall ((p Position)) (= (owns term p) (prefix p tip))))))
(invariant log-is-not-ahead (not (earlier term (term-of last))))
(invariant indexes-exist (forall ((v Node) (t Term) (i Index))
  (=> (or (acked v t i) (decided t i)) (and (owns t root) (=> (and leads (= t term)) (not (below (index-of tip) i)))))))

(invariant acks (forall ((v Node) (i Index) (p Position))
  (=> (and (acked v (term-of p) i) (prefix p p) (up-to p i)) (holds v p))))
(invariant held (forall ((v Node) (p Position)) (=> (holds v p) (prefix p p))))
(invariant my-acks (forall ((p Position))
  (=> (holds me p) (and (not (earlier term (term-of p))) (or (prefix p last) (cannot-commit p))))))
(invariant informed-votes (forall ((v Node) (t Term) (c Node) (end Position) (p Position))
  (=> (and (voted v t c) (asked c t end) (holds v p) (earlier (term-of p) t)) (or (prefix p end) (cannot-commit p)))))
(invariant later-leaders (forall ((t Term) (p Position))
  (=> (and (owns t root) (prefix p p) (earlier (term-of p) t)) (or (owns t p) (cannot-commit p)))))

(invariant majorities (forall ((p Position))
  (=> (replicated p) (exists ((q Set)) (and (majority q) (every v q (holds v p)))))))
(invariant commits (forall ((t Term) (p Position)) (=> (and (committed t p) (distinct p root))
  (exists ((r Position)) (and (replicated r) (prefix p r) (not (earlier t (term-of r))))))))
(invariant commits-are-prefixes (forall ((t Term) (p Position) (q Position))
  (=> (and (committed t q) (prefix p q)) (committed t p))))
(invariant decisions (forall ((t Term) (i Index) (p Position))
  (=> (and (decided t i) (owns t p) (up-to p i)) (committed t p))))

(theorem log-matching (forall ((end Position) (other Position) (shared Position) (p Position))
  (=> (and (prefix shared end) (prefix shared other) (up-to p (index-of shared))) (= (prefix p end) (prefix p other)))))
(theorem leader-completeness (forall ((s Term) (t Term) (p Position))
  (=> (and (committed s p) (owns t root) (not (earlier t s))) (owns t p))))
(theorem state-machine-safety (forall ((s Term) (t Term) (p Position) (q Position) (x Command) (y Command))
  (=> (and (committed s p) (committed t q) (= (index-of p) (index-of q)))
      (and (= p q) (=> (and (carries p x) (carries q y)) (= x y))))))

; A leader commits an entry that only its follower has stored.
(run (exists ((p Position)) (and (distinct p root) (committed (term-of p) p) (holds n1 p)))
  (n0 enter vote-for) (n1 enter vote-for) (n0 win create) (n1 read-log match-leader read-leader store ack)
  (n0 count-ack commit rely-on resign) (n1 learn))
