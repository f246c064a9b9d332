<?php
// Reads slices as plasmid.h advises. Their bytes may contain a zero, and are followed by others.
// Usage: php slices.php INCLUDE_DIRECTORY

$c = FFI::cdef(file_get_contents("$argv[1]/plasmid_cdef.h"), 'libplasmid.so.0.1');
$host = $c->new('plasmid_host *[1]');
$changes = $c->new('plasmid_changes *[1]');
$change = $c->new('plasmid_change');
$c->plasmid_host_new('worker', 6, null, $host);
$c->plasmid_host_set($host[0], 'load', 4, '17', 2, null);
$c->plasmid_host_set($host[0], 'blob', 4, "a\0b", 3, null);
$c->plasmid_host_changes($host[0], null, $changes);

$text = fn ($slice) => FFI::string($slice->data, $slice->len);
$read = [];
while ($c->plasmid_changes_next($changes[0], FFI::addr($change)) == $c->PLASMID_OK) {
    if ($change->kind == $c->PLASMID_CHANGE_SET) $read[$text($change->key)] = $text($change->value);
}
var_export($read);
exit($read === ['load' => '17', 'blob' => "a\0b"] ? 0 : 1);
