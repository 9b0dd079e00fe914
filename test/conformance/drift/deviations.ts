// Where a status or an exit code deliberately differs from RabbitMQ 4.2. The manual has each `why`, which a test checks.
import type { Outcome } from './play.ts'
import { readOutcomes } from './recorded.ts'

export interface Difference {
  readonly warren: Outcome
  readonly newer: Outcome
  readonly older: Outcome
}

interface Deviation {
  readonly why: string
  readonly call: RegExp
}

/** Each applies only while Warren's code is that of RabbitMQ 3.10. */
export const AS_IN_3_10: readonly Deviation[] = [
  {
    why: 'Deleting an unknown user, or clearing permissions of an unknown user or virtual host, fails as in 3.10',
    call: /ctl (?:delete_user|clear_permissions|clear_topic_permissions) /,
  },
  {
    why: 'An unknown queue or stream fails with exit code 69 as in 3.10',
    call: /(?:purge_queue|_status|_member|_replica) .*\| no (?:vhost|queue|quorum|stream)$/,
  },
  {
    why: 'For a node that is unknown or down, `add_member` exits with 69 and `grow` reports each queue, as in 3.10',
    call: /-queues (?:add_member|grow) .*\| no node$/,
  },
  { why: '`delete_replica` fails for an unknown node, as in 3.10', call: /delete_replica .*\| no node$/ },
  { why: '`force_reset` works as in 3.10', call: /force_reset/ },
  { why: '`/users/bulk-delete` with an unknown user', call: /^POST \/users\/bulk-delete/ },
  { why: 'publish to a missing exchange', call: /\/publish .*\| no exchange$/ },
  { why: 'deleting a missing shovel below `/shovels`', call: /^DELETE \/shovels\/vhost\/\{vhost\}\/\{shovel\} / },
  { why: '`sync`, `cancel_sync`', call: /\{"action":"sync"\}/ },
]

const CRASH = 500

/** Compares Warren's outcomes with those of RabbitMQ 4.2: the code, and whether the response is an empty list. */
export function differencesOf(ours: readonly Outcome[], newerOutcomes = readOutcomes('4.2')): readonly Difference[] {
  const olderOutcomes = readOutcomes('3.10')
  return ours.flatMap((warren, index) => {
    const [newer, older] = [newerOutcomes[index], olderOutcomes[index]]
    if (newer?.call !== warren.call || older?.call !== warren.call) {
      throw new Error(`'${warren.call}' is not recorded for both releases: npm run soak -- compare-drift --record`)
    }
    const isSame = warren.code === newer.code && (warren.text === '[]') === (newer.text === '[]')
    return isSame ? [] : [{ warren, newer, older }]
  })
}

export function isIntended(difference: Difference): boolean {
  if (difference.newer.code === CRASH) return difference.warren.code === 404
  return AS_IN_3_10.some((deviation) => covers(deviation, difference))
}

export function covers({ call }: Deviation, { warren, older }: Difference): boolean {
  return call.test(warren.call) && warren.code === older.code
}
