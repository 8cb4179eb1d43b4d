; The leases of `Leadership` never overlap. The nodes are the servers that have joined one cluster in `bootstrap.lisp`, so they
; have the same voters and the same length of a lease. An action is one effect of one server, and a crash may follow any.
; The induction knows only the order of moments. Lemmas in real arithmetic, which the solver proves, turn that order into time.
(sorts Term Renewal Time Life)
(order earlier Term)
(order older Renewal)
(order before Time)
(order former Life)
(constant none Renewal 0)
(constant first-term Term 0)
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

; After a resignation, the work stops within 1/4, and a voter that has heard of it waits at least 3/10.
(relation may-linger ((start Time) (x Time)) (< (* (- 1 (/ 1 11)) (- x start)) (/ 1 4)))
(relation may-have-given-grace ((start Time) (x Time)) (>= (* (+ 1 (/ 1 11)) (- x start)) (/ 3 10)))
(lemma grace-outlasts-work (forall ((resigns Time) (hears Time) (wakes Time) (x Time))
  (=> (and (not (before hears resigns)) (may-have-given-grace hears wakes) (not (before x wakes))) (not (may-linger resigns x)))))

(remark more-drift-overlaps (forall ((drift Real))
  (=> (> drift (/ 1 11)) (and (slowest-works drift (/ 11 8)) (fastest-has-waited drift (/ 11 8))))))

; The durable ballot.
(local term Term) (local vote Node)
(local may-win Bool) (local leading Bool)
; The latest request, the one that collects grants, and the one that `lease()` returns.
(local latest Renewal) (local pending Renewal) (local held Renewal)
; For the fast failover, a voter watches its latest grant, which is `none` after a start, and that grant's term.
(local watching Bool) (local watched Renewal) (local watched-term Term)
; Each crash begins another life. The code has no such value: it stands for the fact that no timer survives a crash.
(local life Life)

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
; In this life, while v watches r, all that it has granted is over.
(fact quiet ((v Node) (i Life) (r Renewal)))
; v has reached t, and all that it has granted in earlier terms is over.
(fact vacant ((v Node) (t Term)))
; The leader of t has resigned after its wait; l is that leader; its application says that the work has stopped; the work has stopped.
(fact resigned ((t Term)))
(fact handed-over ((l Node) (t Term)))
(fact confirmed ((l Node) (t Term)))
(fact ended ((t Term)))

; No server knows these: the moments so far, and those at which timers were started.
(fact reached ((x Time)) (= _x origin))
(fact past ((x Time)) (before _x origin))
(fact wait-began ((t Term) (x Time)))
(fact lease-began ((r Renewal) (x Time)))
(fact silence-began ((v Node) (i Life) (r Renewal) (x Time)))
(fact resigned-at ((t Term) (x Time)))
(fact grace-began ((t Term) (x Time)))
; No work runs under r, now or later.
(fact over ((r Renewal)))
(define is-now ((x Time)) (and (reached x) (not (past x))))
; A voter may still grant an older request than the one that it watches.
(define is-covered ((r Renewal))
  (and (distinct watched none) (= (term-of r) watched-term) (not (older watched r))))
(define is-watched ((r Renewal)) (and watching (asked r) (or (granted me r) (is-covered r))))

(initially (and (= vote nobody) (not may-win) (not leading) (= pending none) (= held none) (not watching)))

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
  (guard is-of-term (= (term-of r) term))
  (guard silence-has-restarted (or (not watching) (is-covered r)))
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

; The host starts `Timer::Silence`, at first for whatever was granted in former lives.
(action start-watching ()
  (guard starts-once (not watching))
  (set watching true) (set watched none) (set watched-term term)
  (extend silence-began (and (= _v me) (= _i life) (= _r none) (is-now _x))))

(action watch ((r Renewal))
  (guard timer-has-started (asked r))
  (guard is-later (and watching (older watched r) (not (earlier (term-of r) watched-term))))
  (set watched r) (set watched-term (term-of r))
  (extend silence-began (and (= _v me) (= _i life) (= _r r) (is-now _x))))

(action report ()
  (guard is-quiet (quiet me life watched))
  (add vacant me term)
  (extend left (and (= _v me) (earlier _t term))))

(action skip-wait ((q Set))
  (guard has-majority (majority q))
  (guard reports-are-real (every v q (vacant v term)))
  (add waited term)
  (extend over (earlier (term-of _r) term)))

; The server begins to tell others of its resignation. If it repeated that, the first time would count.
(action resign ((t Term))
  (guard has-won (leads t me))
  (guard has-waited (waited t))
  (guard has-let-go (and (not leading) (= pending none) (= held none)))
  (add resigned t) (add handed-over me t)
  (extend resigned-at (and (= _t t) (is-now _x) (not (resigned t)))))

; The host starts `Timer::Grace`.
(action give-grace ((t Term))
  (guard has-resigned (resigned t))
  (extend grace-began (and (= _t t) (is-now _x))))

(action announce-stop ((t Term))
  (guard has-resigned (handed-over me t))
  (guard is-confirmed (confirmed me t))
  (add ended t)
  (extend over (= (term-of _r) t)))

(action accept-hand-over ((t Term))
  (guard has-ended (ended t))
  (guard granted-nothing-later (and watching (not (earlier t watched-term))))
  (add quiet me life watched))

; A write that survives without its sync is a `store` before the crash.
(fault crash ((next Life))
  (guard timers-are-lost (former life next))
  (set may-win false) (set leading false) (set latest none) (set pending none) (set held none)
  (set watching false) (set watched none) (set watched-term first-term) (set life next))

(fault tick ((x Time))
  (add reached x)
  (extend past (before _x x)))

; `Timer::Wait` expires, even if the server has stopped it.
(fault end-wait ((t Term) (start Time) (x Time))
  (guard has-started (wait-began t start))
  (guard is-due (may-have-waited start x))
  (guard time-has-come (reached x))
  (add waited t)
  (extend over (earlier (term-of _r) t)))

; So do `Timer::Silence` and `Timer::Grace`.
(fault end-silence ((r Renewal) (start Time) (x Time))
  (guard is-due (and (silence-began me life r start) (may-have-waited start x) (reached x)))
  (add quiet me life r)
  (extend over (and (= r watched) (is-watched _r))))

(fault end-grace ((t Term) (start Time) (x Time))
  (guard is-due (and (grace-began t start) (may-have-given-grace start x) (reached x)))
  (add ended t)
  (extend over (= (term-of _r) t)))

; The application gives `Input::Stopped`.
(fault confirm ((t Term))
  (add confirmed me t))

; No majority can grant r any more.
(define is-hopeless ((r Renewal)) (forall ((q Set))
  (=> (majority q) (exists ((v Node)) (and (member v q) (left v (term-of r)) (not (granted v r)))))))
(define is-live ((r Renewal))
  (and (asked r) (leads (term-of r) me) (not (stopped me r)) (not (deposed me (term-of r))) (not (resigned (term-of r)))))
; l has held r at some time, and its work may still go on, even after a crash or a resignation.
(define may-act ((l Node) (r Renewal))
  (and (leased l r) (not (and (resigned (term-of r)) (confirmed l (term-of r))))
       (exists ((start Time) (x Time))
         (and (lease-began r start) (is-now x) (may-work start x)
              (forall ((y Time)) (=> (resigned-at (term-of r) y) (may-linger y x)))))))

(invariant votes-are-kept (forall ((t Term) (c Node))
  (=> (voted me t c) (and (distinct c nobody) (or (earlier t term) (and (= t term) (= c vote)))))))
(invariant own-past (forall ((t Term))
  (and (=> (left me t) (earlier t term))
       (=> (deposed me t) (leads t me))
       (=> (handed-over me t) (and (leads t me) (resigned t)))
       (=> (leads t me) (or (earlier t term) (and (= t term) (not may-win)))))))
(invariant one-vote (forall ((v Node) (t Term) (c Node) (d Node)) (=> (and (voted v t c) (voted v t d)) (= c d))))
(invariant voters-have-left (forall ((v Node) (s Term) (t Term) (c Node)) (=> (and (voted v t c) (earlier s t)) (left v s))))
(invariant elected (forall ((t Term)) (exists ((q Set)) (forall ((l Node))
  (=> (leads t l) (and (majority q) (every v q (voted v t l))))))))
(invariant only-leaders-ask (forall ((r Renewal)) (=> (asked r) (exists ((l Node)) (leads (term-of r) l)))))
(invariant asked-first (forall ((v Node) (r Renewal)) (=> (or (granted v r) (stopped v r)) (asked r))))
(invariant tenure (=> leading (and (leads term me) (not (deposed me term)) (not (resigned term))
  (forall ((r Renewal)) (=> (and (asked r) (= (term-of r) term)) (not (older latest r)))))))
(invariant pending-is-live (or (= pending none) (is-live pending)))
(invariant leases-are-granted (forall ((r Renewal)) (exists ((q Set)) (forall ((l Node))
  (=> (leased l r) (and (leads (term-of r) l) (waited (term-of r)) (majority q) (every v q (granted v r))))))))

; Without these two, `may-act` could be false for lack of a moment.
(invariant there-is-a-now (exists ((x Time)) (is-now x)))
(invariant requests-have-begun (forall ((r Renewal)) (=> (asked r) (exists ((x Time)) (lease-began r x)))))

(invariant time-passes (forall ((x Time) (y Time)) (=> (and (before x y) (or (reached y) (past y))) (past x))))
(invariant starts-are-past (forall ((r Renewal) (x Time)) (=> (lease-began r x) (reached x))))
(invariant waits-begin-later (forall ((r Renewal) (t Term) (start Time))
  (=> (and (wait-began t start) (earlier (term-of r) t))
      (or (is-hopeless r) (and (asked r) (forall ((x Time)) (=> (lease-began r x) (not (before start x)))))))))
(invariant waits-are-complete (forall ((t Term) (r Renewal))
  (=> (or (and (waited t) (earlier (term-of r) t)) (and (ended t) (= (term-of r) t))) (over r))))
(invariant work-is-over (forall ((r Renewal))
  (=> (over r) (or (is-hopeless r) (ended (term-of r))
                   (and (asked r) (forall ((start Time) (x Time)) (=> (and (lease-began r start) (may-work start x)) (past x))))))))

(invariant grants-are-past (forall ((r Renewal))
  (=> (granted me r) (and (not (earlier term (term-of r))) (=> watching (not (earlier watched-term (term-of r))))))))
(invariant watched-is-asked
  (=> (and watching (distinct watched none)) (and (older none watched) (asked watched) (= (term-of watched) watched-term))))
(invariant silences-are-past (forall ((i Life) (r Renewal) (x Time))
  (=> (or (silence-began me i r x) (quiet me i r)) (or (former i life) (and (= i life) watching (not (older watched r)))))))
(invariant silences-begin-later (forall ((r Renewal) (start Time) (x Time))
  (=> (and (is-watched r) (silence-began me life watched start) (lease-began r x)) (not (before start x)))))
(invariant quiet-is-true (forall ((r Renewal)) (=> (and (quiet me life watched) (is-watched r)) (over r))))
(invariant reports-are-true (forall ((v Node) (t Term) (r Renewal))
  (=> (and (vacant v t) (earlier (term-of r) t)) (and (left v (term-of r)) (=> (granted v r) (over r))))))

(invariant only-leaders-resign (forall ((t Term))
  (=> (resigned t) (and (waited t) (exists ((l Node) (x Time)) (and (leads t l) (resigned-at t x)))))))
(invariant graces-begin-later (forall ((t Term) (start Time) (x Time))
  (and (=> (or (grace-began t start) (ended t) (resigned-at t x)) (resigned t))
       (=> (resigned-at t x) (and (reached x) (=> (grace-began t start) (not (before start x))))))))
(invariant graces-are-complete (forall ((t Term) (l Node) (start Time) (x Time))
  (=> (and (ended t) (leads t l) (resigned-at t start) (may-linger start x)) (or (confirmed l t) (past x)))))

; A server holds no lease whose timer has ended, and none in a term in which it was deposed.
(safety holds-only-live-leases (or (= held none) (and (leased me held) (is-live held))))
(theorem one-leader-per-term (forall ((t Term) (l Node) (m Node)) (=> (and (leads t l) (leads t m)) (= l m))))
(theorem earlier-work-has-stopped (forall ((l Node) (r Renewal) (m Node) (s Renewal))
  (=> (and (leased m s) (earlier (term-of r) (term-of s))) (not (may-act l r)))))
(theorem no-overlap (forall ((l Node) (r Renewal) (m Node) (s Renewal))
  (=> (and (may-act l r) (may-act m s)) (and (= l m) (= (term-of r) (term-of s))))))

; One server has had a lease, and now another one acts.
(run (exists ((r Renewal) (s Renewal)) (and (leased n0 r) (granted n1 r) (may-act n1 s) (granted n0 s)))
  (n0 store) (n1 store start-watching) (n0 win wait tick end-wait ask grant) (n1 watch grant)
  (n0 hold depose stop follow resign confirm announce-stop crash start-watching) (n1 give-grace tick end-grace accept-hand-over)
  (n0 end-silence store report) (n1 store win report skip-wait ask watch grant) (n0 watch grant) (n1 hold))
