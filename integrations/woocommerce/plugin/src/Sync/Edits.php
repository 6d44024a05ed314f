<?php

declare(strict_types=1);

namespace Pygmy\Woo\Sync;

use Pygmy\Woo\Core\Fault;
use Pygmy\Woo\Core\Refused;
use Pygmy\Woo\Data\Db;
use Pygmy\Woo\Data\Findings;
use Pygmy\Woo\Data\Products;
use Pygmy\Woo\Data\Settings;

// phpcs:disable WordPress.Security.EscapeOutput.ExceptionNotEscaped -- Pages escape messages.

/** Books the stock that a person or a program enters in the shop, as a difference and once. */
final class Edits
{
    private const BATCH = 20;
    /** The background work leaves a new edit to the request that has made it. */
    private const HEAD_START_S = 10;
    /** After a restore, another shop may have to create the item first. That is tried for a day. */
    private const RETRY_S = 300;
    private const ATTEMPTS_MAX = 288;

    /**
     * Returns the reason if Pygmy refuses the edit. During an outage, the edit is booked later.
     *
     * @param 'correction'|'returned'|'received' $reason
     */
    public static function book(\stdClass $product, int $delta, string $reason): ?string
    {
        $id = (int) $product->product_id;
        Products::markStale([$id]);
        if ($delta === 0 || $product->state === 'shared' && $product->number === null) {
            return null;
        }
        Db::run(
            'INSERT INTO {pygmy_edits} (reference, product_id, sku, delta, reason, made_at, due_at)
            VALUES (?, ?, ?, ?, ?, ?, ?)',
            Settings::load()->shop . ':edit-' . bin2hex(random_bytes(8)),
            $id,
            $product->sku,
            $delta,
            $reason,
            time(),
            time() + ($product->is_absent ? 0 : self::HEAD_START_S),
        );
        if ($product->is_absent) {
            return null;
        }
        $edit = Db::row('SELECT * FROM {pygmy_edits} WHERE id = LAST_INSERT_ID()');
        try {
            // Without a time, Pygmy refuses to remove units that customers hold or have bought.
            self::post($edit, isDated: false, isAwaited: true);
        } catch (Refused $refusal) {
            return self::drop($edit, $refusal);
        } catch (Fault) {
            Db::run('UPDATE {pygmy_edits} SET due_at = made_at WHERE id = ?', $edit->id);
        }
        return null;
    }

    /** @param list<int|null> $productIds */
    public static function isAnyDue(array $productIds): bool
    {
        $statement = 'SELECT 1 FROM {pygmy_edits} WHERE due_at <= ? AND product_id IN (?) LIMIT 1';
        return Db::row($statement, time(), $productIds) !== null;
    }

    /**
     * Returns whether any edit was due.
     *
     * @param list<int|null>|null $productIds only of these products
     */
    public static function sendDue(?array $productIds = null): bool
    {
        $edits = Db::rows(
            'SELECT * FROM {pygmy_edits} WHERE due_at <= ? AND (? OR product_id IN (?))
            ORDER BY id LIMIT ?',
            time(),
            $productIds === null,
            $productIds,
            self::BATCH,
        );
        foreach ($edits as $edit) {
            try {
                self::post($edit, isDated: true, isAwaited: false);
            } catch (Refused $refusal) {
                if ($refusal->reason !== 'not_found' || $edit->attempts >= self::ATTEMPTS_MAX) {
                    self::drop($edit, $refusal);
                    continue;
                }
                $retry = 'UPDATE {pygmy_edits} SET attempts = attempts + 1, due_at = ?
                    WHERE id = ?';
                Db::run($retry, time() + self::RETRY_S, $edit->id);
            }
        }
        Products::markStale(array_column($edits, 'product_id'));
        return $edits !== [];
    }

    private static function post(\stdClass $edit, bool $isDated, bool $isAwaited): void
    {
        $body = [
            'delta' => (int) $edit->delta,
            'reason' => $edit->reason,
            'reference' => $edit->reference,
            'unique_reference' => true,
        ];
        if ($isDated) {
            $body['happened_at'] = Store::time((int) $edit->made_at);
        }
        $item = self::item($edit->sku, $isAwaited);
        try {
            Store::call('POST', "/v1/items/{$item}/stock", $body, $isAwaited);
        } catch (Refused $refusal) {
            if ($isDated && $refusal->reason === 'invalid') {
                self::post($edit, isDated: false, isAwaited: $isAwaited);
            } elseif ($refusal->reason !== 'reference_taken') {
                throw $refusal;
            }
        }
        Db::run('UPDATE {pygmy_edits} SET due_at = NULL WHERE id = ?', $edit->id);
        Findings::Edit->remove($edit->product_id);
    }

    /** The item that a SKU sells now. Its SKU may be another one, and a restore changes numbers. */
    private static function item(string $sku, bool $isAwaited): int
    {
        $path = '/v1/items?consistency=linearizable&code=' . rawurlencode($sku);
        $item = Store::call('GET', $path, isAwaited: $isAwaited)['items'][0] ?? null;
        if ($item === null) {
            throw new Refused('not_found', __('It has no such item.', 'pygmy-for-woocommerce'));
        }
        // The shop shows 0 for such an item, so each attempt would add the entered units again.
        if ($isAwaited && !($item['active'] ?? true)) {
            $text = __(
                'The item is not for sale. Activate it in Pygmy first.',
                'pygmy-for-woocommerce',
            );
            throw new Refused('not_for_sale', $text);
        }
        return $item['id'];
    }

    private static function drop(\stdClass $edit, Refused $refusal): string
    {
        $text = $refusal->reason === 'out_of_stock'
            /* translators: 1: SKU, 2: difference, such as -3 */
            ? __(
                'The stock of %1$s was not changed by %2$s, because customers hold or have bought these units, or they lie at another location. If they are missing, count the item in Pygmy.',
                'pygmy-for-woocommerce',
            )
            /* translators: 1: SKU, 2: difference, such as -3, 3: reason */
            : __(
                'The stock of %1$s was not changed by %2$s, because Pygmy refuses it: %3$s',
                'pygmy-for-woocommerce',
            );
        $message = sprintf($text, $edit->sku, sprintf('%+d', $edit->delta), $refusal->getMessage());
        Findings::Edit->note($edit->product_id, $message);
        Db::run('DELETE FROM {pygmy_edits} WHERE id = ?', $edit->id);
        return $message;
    }
}
