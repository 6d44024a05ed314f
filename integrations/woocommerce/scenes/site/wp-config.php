<?php

/**
 * The configuration of all sites. The web server or the caller of WP-CLI names a site's directory.
 */

define('SCENE_SITE', $_SERVER['SCENE_SITE']);

// A scene changes this file while the site runs, so it must stay out of the opcode cache.
$scene_settings = json_decode(file_get_contents(SCENE_SITE . '/settings.json'), true);
$table_prefix = $scene_settings['table_prefix'];
foreach ($scene_settings['constants'] as $scene_name => $scene_value) {
    define($scene_name, $scene_value);
}

// Otherwise each of the first visitors stores keys of its own, and the others lose their carts.
foreach (array('AUTH', 'SECURE_AUTH', 'LOGGED_IN', 'NONCE') as $scene_name) {
    define("{$scene_name}_KEY", hash('sha256', "{$scene_name} key " . SCENE_KEY));
    define("{$scene_name}_SALT", hash('sha256', "{$scene_name} salt " . SCENE_KEY));
}

define('DB_USER', 'root');
define('DB_PASSWORD', '');
define('DB_CHARSET', 'utf8mb4');
define('WP_CONTENT_DIR', SCENE_SITE . '/wp-content');
define('FS_METHOD', 'direct');
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('WP_ACCESSIBLE_HOSTS', '127.0.0.1');
define('DISABLE_WP_CRON', true);
define('AUTOMATIC_UPDATER_DISABLED', true);
define('WP_DEBUG', true);
define('WP_DEBUG_DISPLAY', false);
define('WP_DEBUG_LOG', SCENE_SITE . '/debug.log');

require_once ABSPATH . 'wp-settings.php';
