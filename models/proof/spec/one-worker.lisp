; No two contractors ever work on one task at the same time. The specification follows one task, and the ties hold for each task.
; An action is one effect of one node, and a crash may follow any. Time is treated as in `leases.lisp`.
(sorts Epoch Claim Time Life)
(order earlier Epoch)
(order older Claim)
(order before Time)
(order former Life)
(constant no-epoch Epoch 0)
(constant no-claim Claim 0)
(constant origin Time 0)
; The manager's tie uses this number, which no contractor has.
(constant manager Node 4294967297)

; Time is true time. Its unit is the time in which the slowest clock counts the contractor's lease plus the slack.
(relation may-work ((start Time) (x Time)) (< (- x start) 1))
(relation may-have-waited ((start Time) (x Time)) (>= (- x start) 1))
(lemma wait-outlasts-work (forall ((asks Time) (grants Time) (wakes Time) (x Time))
  (=> (and (not (before grants asks)) (may-have-waited grants wakes) (not (before x wakes))) (not (may-work asks x)))))

; This is the formula of `manager_minimum`. `work` is the contractor's lease plus the slack, and `wait` is the manager's lease.
(define meets-minimum ((drift Real) (work Real) (wait Real)) (>= (* wait (- 1 drift)) (* work (+ 1 drift))))
; Exactly the leases that meet it last for a whole unit on the fastest clock.
(remark minimum-is-exact (forall ((drift Real) (wait Real) (unit Real))
  (=> (and (<= 0 drift) (< drift 1))
      (= (meets-minimum drift (* (- 1 drift) unit) wait) (>= wait (* (+ 1 drift) unit))))))

; A contractor's disk has its latest award, the highest claim that it may send, and whether it may still work under that award.
(local fence Epoch) (local limit Claim) (local is-open Bool)
; Its memory has the latest claim, the one that waits for a grant, and the one under which the host may work.
(local latest Claim) (local pending Claim) (local held Claim)
; The epoch of the host's work, from `Output::Start` until the host says that the work has ended.
(local working Epoch)

; The manager's disk has the latest epoch, the holder of the award in force, and whether the task has ended for good.
(local epoch Epoch) (local holder Node) (local is-closed Bool)
; The claim of the manager's running lease.
(local running Claim)
; Each crash begins another life. The code has no such value: it stands for the fact that no timer survives a crash.
(local life Life)

(fact awarded ((a Node) (e Epoch)))
(fact asked ((a Node) (e Epoch) (c Claim)))
(fact granted ((a Node) (e Epoch) (c Claim)))
; Either a has quit this award, or the manager has ended it. Reports, declines, acknowledgements and cancellations all say so.
(fact ended ((a Node) (e Epoch)))
; The manager's timer for this claim has expired in life i.
(fact waited ((e Epoch) (c Claim) (i Life)))

; No node knows the other facts. The host of a has been allowed to work under this claim.
(fact leased ((a Node) (e Epoch) (c Claim)))
; The host of a does not work under e, and never will.
(fact quit ((a Node) (e Epoch)))
; The contractor's timer for this claim has expired, or was stopped.
(fact stopped ((a Node) (e Epoch) (c Claim)))
; The moments so far, and those at which timers were started.
(fact reached ((x Time)) (= _x origin))
(fact past ((x Time)) (before _x origin))
(fact lease-began ((a Node) (e Epoch) (c Claim) (x Time)))
(fact wait-began ((e Epoch) (c Claim) (i Life) (x Time)))
(define is-now ((x Time)) (and (reached x) (not (past x))))
(define is-in-force ((a Node) (e Epoch)) (and (distinct holder nobody) (= a holder) (= e epoch)))

(initially (and (= limit no-claim) (= latest no-claim) (= pending no-claim) (= held no-claim) (= working no-epoch)
                (= holder nobody)))

; The contractor's actions. First, a write becomes durable.
(action store ((e Epoch) (c Claim) (stays-open Bool))
  (guard fence-never-falls (not (earlier e fence)))
  (guard limit-never-falls (not (older c (ite (= e fence) limit no-claim))))
  (guard never-reopens (=> (and (= e fence) stays-open) is-open))
  (guard has-let-go (or (= e fence) (= held no-claim)))
  (set fence e) (set limit c) (set is-open stays-open)
  (set latest (ite (= e fence) latest no-claim))
  (set pending (ite (and (= e fence) stays-open) pending no-claim))
  (extend quit (and (= _a me) (= _e e) (not stays-open) (distinct working e)))
  (extend ended (and (= _a me) (= _e e) (not stays-open) (distinct working e))))

; The host starts the contractor's `Timer::Lease`.
(action ask ((c Claim))
  (guard is-open is-open)
  (guard is-new (older latest c))
  (guard is-within-limit (not (older limit c)))
  (set latest c) (set pending c)
  (add asked me fence c)
  (extend lease-began (and (= _a me) (= _e fence) (= _c c) (is-now _x))))

; The host begins to work under this claim, or goes on under it.
(action work ((e Epoch) (c Claim))
  (guard is-of-award (= e fence))
  (guard timer-runs (and (= c pending) (distinct c no-claim)))
  (guard is-granted (granted me e c))
  (set working e) (set held c) (set pending no-claim)
  (add leased me e c))

; The host hears `Output::Stop`. Its work may go on for the slack.
(action stop ()
  (set held no-claim))

; The host says that its work has ended.
(action finish ()
  (set held no-claim) (set working no-epoch))

; The contractor's `Timer::Lease` expires, or is stopped.
(action end-lease ((c Claim))
  (guard has-let-go (or (= held no-claim) (distinct held c)))
  (set pending (ite (= pending c) no-claim pending))
  (extend stopped (and (= _a me) (= _e fence) (= _c c) (asked me fence c))))

; A contractor that forgets its latest claim must raise the limit before it asks again.
(action forget-claims ()
  (set latest limit) (set pending no-claim))

; The manager's actions. The first three are writes that become durable.
(action award ((a Node) (e Epoch))
  (guard is-manager (= me manager))
  (guard has-winner (distinct a nobody))
  (guard is-free (= holder nobody))
  (guard is-not-closed (not is-closed))
  (guard is-later (earlier epoch e))
  (set epoch e) (set holder a) (set running no-claim)
  (add awarded a e))

(action release ()
  (guard work-has-stopped (or (ended holder epoch) (waited epoch running life)))
  (set holder nobody) (set running no-claim))

; The task is done, cancelled, given up or forgotten. The holder may still work, which is safe only because no award follows.
(action close ()
  (set is-closed true) (set epoch no-epoch) (set holder nobody) (set running no-claim))

; The host starts the manager's `Timer::Lease`.
(action wait ((e Epoch) (c Claim))
  (guard is-of-award (is-in-force holder e))
  (guard holder-has-asked (or (= c no-claim) (asked holder e c)))
  (guard is-not-older (not (older c running)))
  (set running c)
  (extend wait-began (and (= _e e) (= _c c) (= _i life) (is-now _x))))

(action grant ((a Node) (e Epoch) (c Claim))
  (guard is-holder (is-in-force a e))
  (guard has-asked (asked a e c))
  (guard lease-has-restarted (not (older running c)))
  (add granted a e c))

; The manager tells a contractor that its award is over.
(action dismiss ((a Node) (e Epoch))
  (guard is-manager (= me manager))
  (guard was-awarded (awarded a e))
  (guard is-over (not (is-in-force a e)))
  (add ended a e))

; A contractor's work ends with its crash. A write that survives without its sync is an action before the crash.
(fault crash ((next Life))
  (guard timers-are-lost (former life next))
  (set latest limit) (set pending no-claim) (set held no-claim) (set working no-epoch)
  (set running no-claim) (set life next))

(fault tick ((x Time))
  (add reached x)
  (extend past (before _x x)))

; The manager's `Timer::Lease` expires, even if the manager has stopped it or started it again.
(fault end-wait ((e Epoch) (c Claim) (start Time) (x Time))
  (guard has-started (wait-began e c life start))
  (guard is-due (may-have-waited start x))
  (guard time-has-come (reached x))
  (add waited e c life))

; The host of a may be at work now: it was allowed to, it has not quit, and the lease and the slack may not be over.
(define may-act ((a Node) (e Epoch) (c Claim))
  (and (leased a e c) (not (quit a e))
       (exists ((start Time) (x Time)) (and (lease-began a e c start) (is-now x) (may-work start x)))))
(define is-over ((a Node) (e Epoch) (c Claim))
  (or (quit a e) (forall ((start Time) (x Time)) (=> (and (lease-began a e c start) (may-work start x)) (past x)))))
(define is-live ((c Claim)) (and (asked me fence c) (not (stopped me fence c)) (not (quit me fence))))

; Without these two, `may-act` could be false for lack of a moment.
(invariant there-is-a-now (exists ((x Time)) (is-now x)))
(invariant claims-have-begun (forall ((a Node) (e Epoch) (c Claim)) (=> (asked a e c) (exists ((x Time)) (lease-began a e c x)))))

(invariant time-passes (forall ((x Time) (y Time)) (=> (and (before x y) (or (reached y) (past y))) (past x))))
(invariant starts-are-past (forall ((a Node) (e Epoch) (c Claim) (x Time))
  (=> (lease-began a e c x) (and (asked a e c) (reached x)))))
(invariant causes (forall ((a Node) (e Epoch) (c Claim))
  (and (=> (leased a e c) (granted a e c))
       (=> (granted a e c) (and (asked a e c) (awarded a e)))
       (=> (stopped a e c) (asked a e c))
       (=> (asked a e c) (older no-claim c)))))

(invariant claims-grow (and (not (older latest no-claim)) (not (older limit latest))
  (forall ((e Epoch) (c Claim)) (=> (asked me e c) (or (earlier e fence) (and (= e fence) (not (older latest c))))))))
(invariant quits-are-kept (forall ((e Epoch)) (=> (quit me e) (or (earlier e fence) (and (= e fence) (not is-open))))))
(invariant pending-is-live (or (= pending no-claim) (is-live pending)))

(invariant one-holder (forall ((a Node) (b Node) (e Epoch))
  (=> (and (awarded a e) (awarded b e)) (and (= a b) (distinct a nobody)))))
(invariant tenure (=> (distinct holder nobody)
  (and (= me manager) (not is-closed) (awarded holder epoch) (or (= running no-claim) (asked holder epoch running)))))
(invariant ledger (=> (and (= me manager) (not is-closed)) (forall ((a Node) (e Epoch) (c Claim))
  (and (=> (awarded a e) (not (earlier epoch e)))
       (=> (ended a e) (or (quit a e) (and (awarded a e) (not (is-in-force a e)))))
       (=> (granted a e c) (or (is-in-force a e) (is-over a e c)))))))
(invariant waits-are-past (=> (and (= me manager) (not is-closed)) (forall ((e Epoch) (c Claim) (i Life) (x Time))
  (=> (wait-began e c i x)
      (and (not (earlier epoch e)) (not (former life i)) (=> (and (is-in-force holder e) (= i life)) (not (older running c))))))))
(invariant waits-are-complete (forall ((e Epoch) (c Claim) (i Life))
  (=> (waited e c i) (exists ((start Time) (x Time)) (and (wait-began e c i start) (may-have-waited start x) (reached x))))))
; The manager's running timer began no earlier than the timer of any claim that it has granted, or may grant under it.
(invariant waits-begin-later (forall ((c Claim) (start Time) (x Time))
  (=> (and (distinct holder nobody) (wait-began epoch running life start) (lease-began holder epoch c x)
           (or (granted holder epoch c) (not (older running c))))
      (not (before start x)))))
(invariant earlier-awards-are-over (forall ((a Node) (e Epoch) (c Claim) (b Node) (f Epoch))
  (=> (and (granted a e c) (awarded b f) (earlier e f)) (is-over a e c))))

; These two connect `may-act` with the host. It has a running lease until it is told to stop, and it does not quit while it works.
(safety holds-only-live-leases (or (= held no-claim) (and (= working fence) (leased me fence held) (is-live held))))
(safety quits-after-work (or (= working no-epoch) (not (quit me working))))
(theorem exclusive-execution (forall ((a Node) (e Epoch) (c Claim) (b Node) (f Epoch) (d Claim))
  (=> (and (may-act a e c) (may-act b f d)) (and (= a b) (= e f)))))

; One contractor has worked on the task and never quit, and now another one works on it. Here, n0 is also the manager.
(run (exists ((e Epoch) (f Epoch) (c Claim)) (and (leased n0 e c) (not (quit n0 e)) (may-act n1 f c)))
  (n0 award store ask wait grant work stop end-lease finish forget-claims crash wait tick end-wait release dismiss award)
  (n1 store ask) (n0 wait grant) (n1 work) (n0 close))
