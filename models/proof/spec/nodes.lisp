; What every specification knows about nodes. `member` and `majority` are built in: a set is 128 bits, and a majority
; has more than half of the voters. The solver proves that any two majorities share a node.
(sorts Node Set)
(constant nobody Node 4294967296)
