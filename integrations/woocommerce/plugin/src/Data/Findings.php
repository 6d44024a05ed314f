<?php

declare(strict_types=1);

namespace Pygmy\Woo\Data;

/** What the status page lists for a person. A subject has one finding of each kind. */
enum Findings: string
{
    /** A product whose number differed from Pygmy's, until the next comparison. */
    case Number = 'number';
    /** A product whose stock edit was refused. */
    case Edit = 'edit';
    /** The reference of an unshipped order that only Pygmy has. */
    case LostOrder = 'lost_order';
    /** An order of which Pygmy has a later state than the shop. */
    case LaterState = 'later_state';

    public function note(int|string $subject, string $text): void
    {
        Db::run(
            'REPLACE INTO {pygmy_findings} (kind, subject, text, found_at) VALUES (?, ?, ?, ?)',
            $this->value,
            (string) $subject,
            $text,
            time(),
        );
    }

    public function remove(int|string $subject): void
    {
        $statement = 'DELETE FROM {pygmy_findings} WHERE kind = ? AND subject = ?';
        Db::run($statement, $this->value, (string) $subject);
    }

    public function removeBefore(int $time): void
    {
        Db::run(
            'DELETE FROM {pygmy_findings} WHERE kind = ? AND found_at < ?',
            $this->value,
            $time,
        );
    }

    public function count(): int
    {
        return (int) Db::value(
            'SELECT COUNT(*) FROM {pygmy_findings} WHERE kind = ?',
            $this->value,
        );
    }

    /**
     * @param list<int> $subjects
     * @return list<\stdClass> with `subject` and `text`
     */
    public function about(array $subjects, int $since): array
    {
        return Db::rows(
            'SELECT subject, text FROM {pygmy_findings}
            WHERE kind = ? AND subject IN (?) AND found_at >= ?',
            $this->value,
            array_map(strval(...), $subjects),
            $since,
        );
    }

    /** @return list<\stdClass> with `kind`, `subject` and `text` */
    public function newest(int $limit): array
    {
        return Db::rows(
            'SELECT kind, subject, text FROM {pygmy_findings} WHERE kind = ?
            ORDER BY found_at DESC, subject LIMIT ?',
            $this->value,
            $limit,
        );
    }
}
