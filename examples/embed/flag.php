<?php
// Prints the shared key "sale". Each worker of PHP-FPM keeps one node for all its requests.
// It needs ffi.enable=true, and env[PLASMID_CLUSTER] in the pool's configuration.

$prefix = getenv('PLASMID_PREFIX') ?: '/usr/local';
$header = file_get_contents("$prefix/include/plasmid_cdef.h");
$c = FFI::cdef($header, "$prefix/lib/libplasmid.so.0.1");
// PHP forgets its variables after each request, so the environment of the process keeps the host.
$libc = FFI::cdef('int setenv(const char *, const char *, int); const char *getenv(const char *);');

[$host, $address] = [$c->new('plasmid_host *[1]'), $c->new('intptr_t[1]')];
if ($address[0] = (int) $libc->getenv('SHOP_HOST_ADDRESS')) {
    FFI::memcpy($host, $address, FFI::sizeof($host));
} else {
    $node = $c->new('plasmid_node *[1]');
    if ($status = $c->plasmid_node_from_env(null, $node)) {
        $c->plasmid_perror('flag.php', $node[0], $status);
        $c->plasmid_node_free($node[0]);
        throw new RuntimeException('the node has not started');
    }
    $c->plasmid_node_close_at_exit($node[0]);
    $c->plasmid_node_wait_ready($node[0], 10000, null);
    $c->plasmid_node_host($node[0], $host);
    FFI::memcpy($address, $host, FFI::sizeof($host));
    $libc->setenv('SHOP_HOST_ADDRESS', (string) $address[0], 1);
}

[$value, $len] = [$c->new('char[64]'), $c->new('size_t[1]')];
$status = $c->plasmid_shared_get($host[0], 'sale', 4, $value, 64, $len);
echo $status ? 'off' : FFI::string($value, $len[0]);
