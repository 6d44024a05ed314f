<?php

/**
 * Plugin Name: Scenes: Redis
 * Description: An object cache in Redis that also keeps a request's reads in memory.
 *
 * The functions of WordPress's own cache call the global object, so it is enough to replace that.
 */

final class Scene_Redis_Cache extends WP_Object_Cache
{
    private Redis $redis;

    public function __construct()
    {
        parent::__construct();
        $this->redis = new Redis();
        $this->redis->connect(SCENE_REDIS);
    }

    private function name($key, $group): string
    {
        return DB_NAME . ':' . ($group ?: 'default') . ":$key";
    }

    public function get($key, $group = 'default', $force = false, &$found = null)
    {
        $value = parent::get($key, $group, false, $found);
        if ($found && !$force) {
            return $value;
        }
        $stored = $this->redis->get($this->name($key, $group));
        $found = false !== $stored;
        if (!$found) {
            return false;
        }
        parent::set($key, unserialize($stored), $group);
        return parent::get($key, $group);
    }

    public function set($key, $data, $group = 'default', $expire = 0)
    {
        $options = $expire > 0 ? array('ex' => (int) $expire) : array();
        $this->redis->set($this->name($key, $group), serialize($data), $options);
        return parent::set($key, $data, $group);
    }

    public function add($key, $data, $group = 'default', $expire = 0)
    {
        $options = $expire > 0 ? array('nx', 'ex' => (int) $expire) : array('nx');
        return (
            $this->redis->set($this->name($key, $group), serialize($data), $options)
            && parent::set($key, $data, $group)
        );
    }

    public function incr($key, $offset = 1, $group = 'default')
    {
        $value = $this->get($key, $group, true, $found);
        return $found && $this->set($key, $value + $offset, $group) ? $value + $offset : false;
    }

    public function decr($key, $offset = 1, $group = 'default')
    {
        return $this->incr($key, -$offset, $group);
    }

    public function delete($key, $group = 'default', $deprecated = false)
    {
        parent::delete($key, $group);
        return $this->redis->del($this->name($key, $group)) > 0;
    }

    public function flush_group($group)
    {
        $this->redis->del($this->redis->keys($this->name('*', $group)));
        return parent::flush_group($group);
    }

    public function flush()
    {
        $this->redis->del($this->redis->keys(DB_NAME . ':*'));
        return parent::flush();
    }
}

$GLOBALS['wp_object_cache'] = new Scene_Redis_Cache();
wp_using_ext_object_cache(true);
