project('totals', 'c')
executable('totals', 'totals.c', dependencies: dependency('plasmid'))
