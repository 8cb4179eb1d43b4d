; The leases of `Leadership` never overlap. The nodes are the servers that have joined one cluster in `bootstrap.lisp`, so they
; have the same voters and the same length of a lease. An action is one effect of one server, and a crash may follow any.
(sorts Term Renewal Time)
(order earlier Term)
(order older Renewal)
(order before Time)
(constant none Renewal 0)
(constant origin Time 0)
(field term-of Renewal Term 64 64)

; Time is true time, and its unit is one lease. A clock may change its rate at any moment, between 1 - drift and 1 + drift.
; By their own clocks, a holder's work stops within 5/4, and a winner waits at least 3/2. The harness checks the durations.
(define slowest-works ((drift Real) (elapsed Time)) (< (* (- 1 drift) elapsed) (/ 5 4)))
(define fastest-has-waited ((drift Real) (elapsed Time)) (>= (* (+ 1 drift) elapsed) (/ 3 2)))
(relation may-work ((start Time) (x Time)) (slowest-works (/ 1 11) (- x start)))
(relation may-have-waited ((start Time) (x Time)) (fastest-has-waited (/ 1 11) (- x start)))

(lemma wait-outlasts-work (forall ((asks Time) (wins Time) (wakes Time) (x Time))
  (=> (and (not (before wins asks)) (may-have-waited wins wakes) (not (before x wakes))) (not (may-work asks x)))))
(remark more-drift-overlaps (forall ((drift Real))
  (=> (> drift (/ 1 11)) (and (slowest-works drift (/ 11 8)) (fastest-has-waited drift (/ 11 8))))))

; The durable ballot.
(local term Term) (local vote Node)
(local may-win Bool) (local leading Bool)
; The latest request, the one that collects grants, and the one that `lease()` returns.
(local latest Renewal) (local pending Renewal) (local held Renewal)

(fact voted ((v Node) (t Term) (c Node)))
; v has stored a later term than t.
(fact left ((v Node) (t Term)))
(fact leads ((t Term) (l Node)))
(fact waited ((t Term)))
(fact asked ((r Renewal)))
(fact granted ((v Node) (r Renewal)))
(fact leased ((l Node) (r Renewal)))
(fact deposed ((l Node) (t Term)))
; The timer of r has expired, or l has stopped it.
(fact stopped ((l Node) (r Renewal)))

; No server knows these: the moments so far, and those at which timers were started.
(fact reached ((x Time)) (= _x origin))
(fact wait-began ((t Term) (x Time)))
(fact lease-began ((r Renewal) (x Time)))
(define is-now ((x Time)) (and (reached x) (forall ((other Time)) (=> (reached other) (not (before x other))))))

(initially (and (= vote nobody) (not may-win) (not leading) (= pending none) (= held none)))

; A write becomes durable.
(action store ((t Term) (c Node))
  (guard term-never-falls (not (earlier t term)))
  (guard vote-stays (=> (= t term) (or (= vote nobody) (= c vote))))
  (set term t) (set vote c) (set may-win (or may-win (earlier term t))) (set leading (and leading (= t term)))
  (extend voted (and (distinct c nobody) (= _v me) (= _t t) (= _c c)))
  (extend left (and (= _v me) (earlier _t t))))

; A second win in one term would use the numbers of its requests again.
(action win ((q Set))
  (guard wins-once may-win)
  (guard has-majority (majority q))
  (guard votes-are-real (every v q (voted v term me)))
  (set may-win false) (set leading true)
  (add leads term me))

; The host starts `Timer::Wait`.
(action wait ((t Term))
  (guard has-won (leads t me))
  (extend wait-began (and (= _t t) (is-now _x))))

; The host starts `Timer::Lease`.
(action ask ((r Renewal))
  (guard is-leader leading)
  (guard is-of-term (= (term-of r) term))
  (guard is-new (older latest r))
  (set latest r) (set pending r)
  (add asked r)
  (extend lease-began (and (= _r r) (is-now _x))))

(action grant ((r Renewal))
  (guard timer-has-started (asked r))
  (guard has-not-moved-on (not (earlier (term-of r) term)))
  (add granted me r))

(action hold ((r Renewal) (q Set))
  (guard timer-runs (and (= r pending) (distinct r none)))
  (guard has-waited (waited (term-of r)))
  (guard has-majority (majority q))
  (guard grants-are-real (every v q (granted v r)))
  (set held r) (set pending none)
  (add leased me r))

; The application hears that it must stop.
(action depose ((t Term))
  (guard names-its-lease (and (distinct held none) (= t (term-of held))))
  (set leading false) (set pending none) (set held none)
  (add deposed me t))

; `Timer::Lease` expires, or the server stops it.
(action stop ((r Renewal))
  (guard has-let-go (or (= held none) (distinct held r)))
  (set pending (ite (= pending r) none pending))
  (extend stopped (and (= _l me) (= _r r) (asked r))))

(action follow ()
  (set may-win false) (set leading false) (set latest none) (set pending none))

; A write that survives without its sync is a `store` before the crash.
(fault crash ()
  (set may-win false) (set leading false) (set latest none) (set pending none) (set held none))

(fault tick ((x Time))
  (add reached x))

; `Timer::Wait` expires, even if the server has stopped it.
(fault end-wait ((t Term) (start Time) (x Time))
  (guard has-started (wait-began t start))
  (guard is-due (may-have-waited start x))
  (guard time-has-come (reached x))
  (add waited t))

; No majority can grant r any more.
(define is-hopeless ((r Renewal)) (forall ((q Set))
  (=> (majority q) (exists ((v Node)) (and (member v q) (left v (term-of r)) (not (granted v r)))))))
(define is-live ((r Renewal))
  (and (asked r) (leads (term-of r) me) (not (stopped me r)) (not (deposed me (term-of r)))))
; l has held r at some time, and its work may still go on, even after a crash or a resignation.
(define may-act ((l Node) (r Renewal))
  (and (leased l r) (exists ((start Time) (x Time)) (and (lease-began r start) (is-now x) (may-work start x)))))

(invariant votes-are-kept (forall ((t Term) (c Node))
  (=> (voted me t c) (and (distinct c nobody) (or (earlier t term) (and (= t term) (= c vote)))))))
(invariant own-past (forall ((t Term))
  (and (=> (left me t) (earlier t term))
       (=> (deposed me t) (leads t me))
       (=> (leads t me) (or (earlier t term) (and (= t term) (not may-win)))))))
(invariant one-vote (forall ((v Node) (t Term) (c Node) (d Node)) (=> (and (voted v t c) (voted v t d)) (= c d))))
(invariant voters-have-left (forall ((v Node) (s Term) (t Term) (c Node)) (=> (and (voted v t c) (earlier s t)) (left v s))))
(invariant elected (forall ((t Term)) (exists ((q Set)) (forall ((l Node))
  (=> (leads t l) (and (majority q) (every v q (voted v t l))))))))
(invariant only-leaders-ask (forall ((r Renewal)) (=> (asked r) (exists ((l Node)) (leads (term-of r) l)))))
(invariant asked-first (forall ((v Node) (r Renewal)) (=> (or (granted v r) (stopped v r)) (asked r))))
(invariant tenure (=> leading (and (leads term me) (not (deposed me term))
  (forall ((r Renewal)) (=> (and (asked r) (= (term-of r) term)) (not (older latest r)))))))
(invariant pending-is-live (or (= pending none) (is-live pending)))
(invariant leases-are-granted (forall ((r Renewal)) (exists ((q Set)) (forall ((l Node))
  (=> (leased l r) (and (leads (term-of r) l) (waited (term-of r)) (majority q) (every v q (granted v r))))))))

; Without these two, `may-act` could be false for lack of a moment.
(invariant there-is-a-now (exists ((x Time)) (is-now x)))
(invariant requests-have-begun (forall ((r Renewal)) (=> (asked r) (exists ((x Time)) (lease-began r x)))))

(invariant starts-are-past (forall ((r Renewal) (x Time)) (=> (lease-began r x) (reached x))))
(invariant waits-begin-later (forall ((r Renewal) (t Term) (start Time))
  (=> (and (wait-began t start) (earlier (term-of r) t))
      (or (is-hopeless r) (and (asked r) (forall ((x Time)) (=> (lease-began r x) (not (before start x)))))))))
(invariant waits-are-complete (forall ((t Term))
  (=> (waited t) (exists ((start Time) (x Time)) (and (wait-began t start) (may-have-waited start x) (reached x))))))

; A server holds no lease whose timer has ended, and none in a term in which it was deposed.
(safety holds-only-live-leases (or (= held none) (and (leased me held) (is-live held))))
(theorem one-leader-per-term (forall ((t Term) (l Node) (m Node)) (=> (and (leads t l) (leads t m)) (= l m))))
(theorem earlier-work-has-stopped (forall ((l Node) (r Renewal) (m Node) (s Renewal))
  (=> (and (leased m s) (earlier (term-of r) (term-of s))) (not (may-act l r)))))
(theorem no-overlap (forall ((l Node) (r Renewal) (m Node) (s Renewal))
  (=> (and (may-act l r) (may-act m s)) (and (= l m) (= (term-of r) (term-of s))))))

; One server has had a lease, and now another one acts.
(run (exists ((r Renewal) (s Renewal)) (and (leased n0 r) (granted n1 r) (may-act n1 s) (granted n0 s)))
  (n0 store) (n1 store) (n0 win wait tick end-wait ask grant) (n1 grant) (n0 hold depose stop follow crash store)
  (n1 store win wait tick end-wait ask grant) (n0 grant) (n1 hold))
