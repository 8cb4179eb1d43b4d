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
(local is-held Bool) (local is-done Bool) (local is-over Bool)
; This is false after each write, so a result and its payment are atomic.
(local owes Bool)

(fact awarded ((m Node) (e Epoch) (a Node) (p Money)))
(fact released ((m Node) (e Epoch)))
(fact accepted ((m Node) (e Epoch) (a Node) (r Result)))
(fact paid ((m Node) (a Node) (p Money)))
(fact ended ((m Node)))
; These record what must never happen.
(fact paid-twice ((m Node)))
(fact revived ((m Node)))
(fact misled ((m Node)))

(initially (and (not is-held) (not is-done) (not is-over) (not owes)))

(action award ((e Epoch) (a Node) (p Money))
  (guard is-not-held (not is-held))
  (guard has-not-ended (not is-over))
  (guard epoch-grows (earlier epoch e))
  (set epoch e) (set agent a) (set price p) (set is-held true)
  (add awarded me e a p)
  (extend revived (and (= _m me) (ended me))))

; The manager sends Award or Go.
(action confirm ((e Epoch) (a Node))
  (guard award-is-in-force is-held)
  (guard award-is-durable (and (= e epoch) (= a agent)))
  (extend misled (and (= _m me) (or (released me e) (not (awarded me e a price))))))

(action release ()
  (set is-held false)
  (add released me epoch))

(action accept ((e Epoch) (a Node) (r Result))
  (guard award-is-in-force is-held)
  (guard result-is-of-the-award (and (= e epoch) (= a agent)))
  (set result r) (set is-held false) (set is-done true) (set is-over true) (set owes true)
  (add accepted me e a r) (add released me e) (add ended me)
  (extend revived (and (= _m me) (ended me))))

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

; The task is cancelled or given up, or one that it depends on is.
(action end ()
  (set is-held false) (set is-over true)
  (add released me epoch) (add ended me))

(action forget ()
  (guard has-ended is-over)
  (guard is-paid (not owes))
  (set epoch no-epoch) (set agent nobody) (set price no-price) (set result no-result) (set is-done false))

(invariant phases (and (= is-over (ended me)) (=> is-over (not is-held)) (=> is-done is-over) (=> owes is-done)))
(invariant past-awards (forall ((e Epoch) (a Node) (p Money))
  (=> (or (awarded me e a p) (released me e))
      (and (or is-over (not (earlier epoch e))) (or (released me e) (and is-held (= e epoch)))))))
(invariant current-award
  (and (=> (or is-held is-done) (awarded me epoch agent price))
       (=> is-held (not (released me epoch)))
       (=> is-done (accepted me epoch agent result))))
(invariant results-end (forall ((e Epoch) (a Node) (r Result)) (=> (accepted me e a r) is-over)))
(invariant payments-end (forall ((a Node) (p Money)) (=> (paid me a p) (and is-over (not owes)))))

(safety one-agent-per-epoch (forall ((e Epoch) (a Node) (b Node) (p Money) (q Money))
  (=> (and (awarded me e a p) (awarded me e b q)) (and (= a b) (= p q)))))
(safety one-result (forall ((e Epoch) (f Epoch) (a Node) (b Node) (r Result) (s Result))
  (=> (and (accepted me e a r) (accepted me f b s)) (and (= e f) (= a b) (= r s)))))
(safety one-payment (not (paid-twice me)))
(safety paid-as-awarded (forall ((a Node) (p Money))
  (=> (paid me a p) (exists ((e Epoch) (r Result)) (and (awarded me e a p) (accepted me e a r))))))
(safety results-are-paid (forall ((e Epoch) (a Node) (r Result) (p Money))
  (=> (and (accepted me e a r) (awarded me e a p)) (or owes (paid me a p)))))
(safety ended-stays-ended (not (revived me)))
(safety agents-hear-the-truth (not (misled me)))

(theorem no-double-assignment (forall ((e Epoch) (f Epoch) (a Node) (b Node) (p Money) (q Money))
  (=> (and (awarded me e a p) (awarded me f b q) (not (released me e)) (not (released me f)))
      (and (= e f) (= a b)))))

; A second agent finishes a task, and another task is cancelled.
(run (exists ((e Epoch) (a Node) (b Node) (p Money)) (and (distinct a b) (awarded n0 e a p) (paid n0 b p) (ended n1)))
  (n0 award confirm release award confirm accept pay acknowledge forget) (n1 award end))
