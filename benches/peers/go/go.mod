module bench

go 1.24

require plasmid v0.0.0

replace plasmid => ../../../go
