; At most one leader per term (Raft paper, 5.2). An action is one effect of one server, so a crash may follow any of them.
(sorts Term)
(order earlier Term)

; The ballot that is durable, and the one that was written last.
(local disk-term Term) (local disk-vote Node)
(local last-term Term) (local last-vote Node)

(fact voted ((v Node) (t Term) (c Node)))
; A server needs this fact to believe, send or report that l leads term t.
(fact leads ((t Term) (l Node)))

(define advances ((t Term) (v Node) (u Term) (w Node))
  (or (earlier t u) (and (= t u) (or (= v nobody) (= v w)))))

(initially (and (= last-term disk-term) (= disk-vote nobody) (= last-vote nobody)))

(action write ((t Term) (v Node))
  (guard term-never-falls (not (earlier t last-term)))
  (guard vote-stays (=> (= t last-term) (or (= last-vote nobody) (= v last-vote))))
  (set last-term t) (set last-vote v))

(action sync ()
  (set disk-term last-term) (set disk-vote last-vote))

; A vote counts once it is durable. That goes for a candidate's own vote, too.
(action cast ()
  (guard vote-is-durable (distinct disk-vote nobody))
  (add voted me disk-term disk-vote))

(action win ((t Term) (q Set))
  (guard has-majority (majority q))
  (guard votes-are-real (every v q (voted v t me)))
  (add leads t me))

; Any write since the last sync may survive. The invariant `written` shows that each of them passes this guard.
(fault crash ((t Term) (v Node))
  (guard disk-keeps-its-ballot (advances disk-term disk-vote t v))
  (set disk-term t) (set disk-vote v) (set last-term t) (set last-vote v))

(invariant written (advances disk-term disk-vote last-term last-vote))
(invariant votes-are-kept (forall ((t Term) (c Node))
  (=> (voted me t c) (and (distinct c nobody) (advances t c disk-term disk-vote)))))
(invariant one-vote (forall ((v Node) (t Term) (c Node) (d Node))
  (=> (and (voted v t c) (voted v t d)) (= c d))))
(invariant elected (forall ((t Term)) (exists ((q Set)) (forall ((l Node))
  (=> (leads t l) (and (majority q) (every v q (voted v t l))))))))

(theorem one-leader-per-term (forall ((t Term) (l Node) (m Node))
  (=> (and (leads t l) (leads t m)) (= l m))))

; Two servers elect each other in two terms.
(run (exists ((t Term) (u Term)) (and (leads t n0) (leads u n1) (voted n1 t n0) (voted n0 u n1)))
  (n0 write sync cast) (n1 write sync cast) (n0 win crash) (n1 write sync cast) (n0 write sync cast) (n1 win))
