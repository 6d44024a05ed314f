<?php

declare(strict_types=1);

// Loads the part of the plugin that needs no WordPress.
require __DIR__ . '/../plugin/src/Core/Transport.php';
foreach (glob(__DIR__ . '/../plugin/src/Core/*.php') as $file) {
    require_once $file;
}
require __DIR__ . '/CurlTransport.php';
require __DIR__ . '/Cluster.php';
