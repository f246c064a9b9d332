module plasmid

go 1.24
