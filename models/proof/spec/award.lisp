; No double assignment, one result and one payment: what the manager of a contract net may do about one task.
; The agents may do anything. The state is the durable record of the task, and an action that changes it happens when
; its write becomes durable. So a crash changes nothing here.
(sorts Epoch Money Result)
(order earlier Epoch)
(constant no-epoch Epoch 0)
(constant no-price Money 0)
(constant no-result Result 0)

; The latest award, and the result.
(local epoch Epoch) (local agent Node) (local price Money) (local result Result)
; Whether that award is in force; whether the task has a result; whether it has ended, with or without one.
(local is-held Bool) (local is-done Bool) (local is-over Bool) (local is-forgotten Bool)
; This is false after each write, so a result and its payment are atomic.
(local owes Bool)

(fact awarded ((m Node) (e Epoch) (a Node) (p Money)))
(fact released ((m Node) (e Epoch)))
(fact accepted ((m Node) (e Epoch) (a Node) (r Result)))
(fact paid ((m Node) (a Node) (p Money)))
; The task has ended without a result, and this was its latest epoch.
(fact ended ((m Node) (e Epoch)))
(fact forgotten ((m Node)))
; These record what must never happen.
(fact paid-twice ((m Node)))
(fact misled ((m Node)))

; The grounds on which the manager acts. They can arise at any time, and a step knows only those of its own cause.
; An agent sends a result; or it declines, or reports a failure.
(fact reported ((m Node) (e Epoch) (a Node) (r Result)))
(fact resigned ((m Node) (e Epoch) (a Node)))
; A lease expires; the host cancels the task; a dependency fails; the task list revokes the award or edits the task.
(fact expired ((m Node) (e Epoch)))
(fact cancelled ((m Node) (e Epoch)))
(fact blocked ((m Node) (e Epoch)))
(fact revoked ((m Node) (e Epoch)))
; The task list retries the task.
(fact retried ((m Node) (e Epoch)))
(fault report ((e Epoch) (a Node) (r Result)) (add reported me e a r))
(fault resign ((e Epoch) (a Node)) (add resigned me e a))
(fault expire ((e Epoch)) (add expired me e))
(fault cancel () (add cancelled me epoch))
(fault block () (add blocked me epoch))
(fault revoke () (add revoked me epoch))
(fault retry () (add retried me epoch))

(define has-reason ((m Node) (e Epoch)) (or (expired m e) (cancelled m e) (blocked m e) (revoked m e)))

(initially (and (not is-held) (not is-done) (not is-over) (not is-forgotten) (not owes)))

; The manager calls for bids, or says that a round begins.
(action offer ()
  (guard task-is-open (and (not is-held) (not is-over)))
  (extend misled (and (= _m me) (or (forgotten me) (accepted me epoch agent result)
                                    (and (awarded me epoch agent price) (not (released me epoch)))
                                    (and (ended me epoch) (not (retried me epoch)))))))

(action award ((e Epoch) (a Node) (p Money))
  (guard is-not-held (not is-held))
  (guard has-not-ended (not is-over))
  (guard epoch-grows (earlier epoch e))
  (set epoch e) (set agent a) (set price p) (set is-held true)
  (add awarded me e a p))

; The manager sends Award or Go.
(action confirm ((e Epoch) (a Node))
  (guard award-is-in-force is-held)
  (guard award-is-durable (and (= e epoch) (= a agent)))
  (extend misled (and (= _m me) (or (released me e) (not (awarded me e a price))))))

(action release ()
  (guard by-holder-or-for-reason (or (resigned me epoch agent) (has-reason me epoch)))
  (set is-held false)
  (extend released (and is-held (= _m me) (= _e epoch))))

(action accept ((e Epoch) (a Node) (r Result))
  (guard award-is-in-force is-held)
  (guard result-is-of-the-award (and (= e epoch) (= a agent)))
  (guard result-was-reported (reported me e a r))
  (set result r) (set is-held false) (set is-done true) (set is-over true) (set owes true)
  (add accepted me e a r) (add released me e))

(action pay ((a Node) (p Money))
  (guard payment-is-due owes)
  (guard pays-the-winner (= a agent))
  (guard pays-the-price (= p price))
  (set owes false)
  (add paid me a p)
  (extend paid-twice (and (= _m me) (exists ((b Node) (q Money)) (paid me b q)))))

; The manager tells an agent that its result counts.
(action acknowledge ((e Epoch) (a Node))
  (guard result-is-durable is-done)
  (guard result-is-the-agents (and (= e epoch) (= a agent)))
  (extend misled (and (= _m me) (not (accepted me e a result)))))

; The manager tells an agent that it neither holds this award nor has finished it.
(action dismiss ((e Epoch) (a Node))
  (guard award-is-stale (not (and (or is-held is-done) (= e epoch) (= a agent))))
  (guard is-remembered (not is-forgotten))
  (extend misled (and (= _m me) (or (and (awarded me e a price) (not (released me e)))
                                    (exists ((r Result)) (accepted me e a r))))))

; The manager tells an agent that this award is over, but that it has no record of whether the result counted.
(action disclaim ((e Epoch) (a Node))
  (guard is-not-held (not is-held))
  (guard has-no-result (not is-done))
  (extend misled (and (= _m me) (or (and (awarded me e a price) (not (released me e)))
                                    (and (accepted me e a result) (not (forgotten me)))))))

; The task is cancelled or given up, or one that it depends on is.
(action end ()
  (guard is-not-held (not is-held))
  (guard has-not-ended (not is-over))
  (set is-over true)
  (add ended me epoch))

; The epoch stays, so the awards before and after a retry differ.
(action revive ()
  (guard has-no-result (not is-done))
  (guard is-remembered (not is-forgotten))
  (guard was-retried (retried me epoch))
  (set is-over false))

(action forget ()
  (guard has-ended is-over)
  (guard is-paid (not owes))
  (set epoch no-epoch) (set agent nobody) (set price no-price) (set result no-result)
  (set is-done false) (set is-forgotten true)
  (add forgotten me))

(invariant phases (and (=> is-over (not is-held)) (=> is-done is-over) (=> owes is-done)
                       (= is-forgotten (forgotten me)) (=> is-forgotten (and is-over (not is-done)))))
(invariant past-awards (forall ((e Epoch) (a Node) (p Money))
  (=> (or (awarded me e a p) (released me e))
      (and (or is-forgotten (not (earlier epoch e))) (or (released me e) (and is-held (= e epoch)))))))
(invariant current-award
  (and (=> (or is-held is-done) (awarded me epoch agent price))
       (=> is-held (not (released me epoch)))
       (=> is-done (accepted me epoch agent result))))
(invariant results-end (forall ((e Epoch) (a Node) (r Result)) (=> (accepted me e a r) (or is-done is-forgotten))))
(invariant payments-end (forall ((a Node) (p Money)) (=> (paid me a p) (and (or is-done is-forgotten) (not owes)))))
(invariant past-endings (forall ((e Epoch))
  (=> (ended me e) (or (retried me e) is-forgotten (and is-over (= e epoch))))))

(safety one-agent-per-epoch (forall ((e Epoch) (a Node) (b Node) (p Money) (q Money))
  (=> (and (awarded me e a p) (awarded me e b q)) (and (= a b) (= p q)))))
(safety one-result (forall ((e Epoch) (f Epoch) (a Node) (b Node) (r Result) (s Result))
  (=> (and (accepted me e a r) (accepted me f b s)) (and (= e f) (= a b) (= r s)))))
(safety one-payment (not (paid-twice me)))
(safety paid-as-awarded (forall ((a Node) (p Money))
  (=> (paid me a p) (exists ((e Epoch) (r Result)) (and (awarded me e a p) (accepted me e a r))))))
(safety results-are-paid (forall ((e Epoch) (a Node) (r Result) (p Money))
  (=> (and (accepted me e a r) (awarded me e a p)) (or owes (paid me a p)))))
(safety awards-end-for-a-reason (forall ((e Epoch) (a Node) (p Money))
  (=> (and (awarded me e a p) (released me e))
      (or (resigned me e a) (exists ((r Result)) (reported me e a r)) (has-reason me e)))))
(safety done-stays-done (forall ((e Epoch) (f Epoch) (a Node) (b Node) (r Result) (p Money))
  (=> (and (accepted me e a r) (awarded me f b p)) (not (earlier e f)))))
(safety ended-until-retried (forall ((e Epoch) (f Epoch) (a Node) (p Money))
  (=> (and (ended me e) (awarded me f a p) (earlier e f)) (retried me e))))
(safety agents-hear-the-truth (not (misled me)))

(theorem no-double-assignment (forall ((e Epoch) (f Epoch) (a Node) (b Node) (p Money) (q Money))
  (=> (and (awarded me e a p) (awarded me f b q) (not (released me e)) (not (released me f)))
      (and (= e f) (= a b)))))

; A second agent finishes a task, and another task is cancelled and retried.
(run (exists ((e Epoch) (f Epoch) (a Node) (b Node) (p Money))
       (and (distinct a b) (awarded n0 e a p) (paid n0 b p) (ended n1 f)))
  (n0 offer award confirm resign release dismiss award report accept pay acknowledge forget disclaim)
  (n1 award cancel release end retry revive award expire block revoke))
