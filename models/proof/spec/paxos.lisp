; Paxos chooses one value (Paxos Made Simple, 2.2). `promise` and `accept` happen when their writes become durable.
(sorts Ballot Value)
(order lower Ballot)
(constant none Ballot 0)
(field owner Ballot Node 0 32)
(axiom none-is-lowest (forall ((b Ballot)) (not (lower b none))))

; The acceptor's highest promise, and the ballot of its latest vote.
(local promised Ballot) (local latest Ballot)
; The ballot in which this node may still propose. It is only in memory.
(local open Ballot)

; v never votes in a ballot between a and b, both excluded.
(fact silent ((v Node) (a Ballot) (b Ballot)))
(fact abstains ((v Node) (b Ballot)))
(fact proposed ((b Ballot) (x Value)))
(fact voted ((v Node) (b Ballot)))
; A node needs this fact to report a value.
(fact chosen ((x Value)))

(define cannot-win ((b Ballot))
  (forall ((q Set)) (=> (majority q) (exists ((v Node)) (and (member v q) (abstains v b))))))

(initially (and (= promised none) (= latest none) (= open none)))

(action promise ((b Ballot))
  (guard ballot-is-new (lower promised b))
  (set promised b)
  (set open (ite (= (owner b) me) b open))
  (add silent me latest b)
  (extend abstains (and (= _v me) (lower latest _b) (lower _b b))))

; A proposer remembers only the highest vote that it has heard of.
(action narrow ((a Ballot))
  (extend silent (and (not (lower _a a)) (silent _v a _b))))

(action propose ((x Value) (a Ballot) (q Set))
  (guard proposes-once (distinct open none))
  (guard has-majority (majority q))
  (guard promises-are-real (every v q (silent v a open)))
  (guard adopts-the-highest-vote (or (= a none) (proposed a x)))
  (set open none)
  (add proposed open x))

(action accept ((b Ballot))
  (guard keeps-its-promise (not (lower b promised)))
  (set promised b) (set latest b)
  (add voted me b))

(action learn ((b Ballot) (x Value) (q Set))
  (guard has-majority (majority q))
  (guard votes-are-real (every v q (voted v b)))
  (guard value-was-proposed (proposed b x))
  (add chosen x))

(fault crash () (set open none))

(invariant my-votes (forall ((b Ballot))
  (and (not (lower promised latest)) (=> (voted me b) (not (lower latest b))) (=> (abstains me b) (lower b promised)))))
(invariant my-ballots (forall ((b Ballot) (x Value))
  (and (=> (and (proposed b x) (= (owner b) me)) (not (lower promised b)))
       (not (proposed open x))
       (or (= open none) (and (= (owner open) me) (not (lower promised open)))))))
(invariant silence (forall ((v Node) (a Ballot) (b Ballot) (c Ballot))
  (=> (and (silent v a c) (lower a b) (lower b c)) (abstains v b))))
(invariant abstentions (forall ((v Node) (b Ballot)) (not (and (abstains v b) (voted v b)))))
(invariant one-proposal (forall ((b Ballot) (x Value) (y Value))
  (=> (and (proposed b x) (proposed b y)) (and (= x y) (distinct b none)))))
(invariant proposals-are-safe (forall ((a Ballot) (b Ballot) (x Value))
  (=> (and (proposed b x) (lower none a) (lower a b)) (or (proposed a x) (cannot-win a)))))
(invariant choices (forall ((x Value))
  (=> (chosen x) (exists ((b Ballot) (q Set)) (and (proposed b x) (majority q) (every v q (voted v b)))))))

(theorem one-value (forall ((x Value) (y Value)) (=> (and (chosen x) (chosen y)) (= x y))))

; Two values are proposed, and one is chosen.
(run (exists ((b Ballot) (x Value) (y Value)) (and (distinct x y) (proposed b x) (chosen y)))
  (n0 promise) (n1 promise) (n0 propose crash) (n1 promise) (n0 promise) (n1 narrow propose accept) (n0 accept) (n1 learn))
