; The servers of a `Leadership` agree on their settings, however they are configured. This uses no majorities, because they
; mean nothing until the servers agree on the voters.
;
; Settings are a set of voters, and options: the length of a lease and the base term.
(sorts Options)

(local has-settings Bool) (local disk-voters Set) (local disk-options Options)

(fact stored ((v Node) (q Set) (o Options)))
; A server needs this fact, for the settings in its configuration, to take any part in elections and leases.
(fact joined ((v Node) (q Set) (o Options)))

(initially (not has-settings))

; A write becomes durable.
(action store-settings ((q Set) (o Options))
  (guard settings-stay (=> has-settings (and (= q disk-voters) (= o disk-options))))
  (set has-settings true) (set disk-voters q) (set disk-options o)
  (add stored me q o))

(action join ((q Set) (o Options))
  (guard is-voter (member me q))
  (guard all-agree (every v q (stored v q o)))
  (add joined me q o))

(invariant settings-are-kept (forall ((q Set) (o Options))
  (=> (stored me q o) (and has-settings (= q disk-voters) (= o disk-options)))))
(invariant stored-once (forall ((v Node) (p Set) (a Options) (q Set) (b Options))
  (=> (and (stored v p a) (stored v q b)) (and (= p q) (= a b)))))
(invariant agreed (forall ((v Node) (q Set) (o Options))
  (=> (joined v q o) (and (member v q) (every w q (stored w q o))))))

(theorem clusters-share-no-voter (forall ((v Node) (p Set) (a Options) (w Node) (q Set) (b Options) (shared Node))
  (=> (and (joined v p a) (joined w q b) (member shared p) (member shared q)) (and (= p q) (= a b)))))
; A server relies only on its own voters. So each cluster runs `leases.lisp` by itself.
(theorem voters-agree (forall ((v Node) (p Set) (a Options) (w Node) (q Set) (b Options))
  (=> (and (joined v p a) (joined w q b) (member w p)) (and (= p q) (= a b)))))

(run (exists ((q Set) (o Options)) (and (joined n0 q o) (joined n1 q o)))
  (n0 store-settings) (n1 store-settings join) (n0 join))
