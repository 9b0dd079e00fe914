/** The actions that choose which queues the standby site copies, and which of its nodes holds each copy. */

import { ok } from '@warren/kernel'
import { preview, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { nextSlice } from '../node/activity.ts'
import { defineAction, type Outcome, refusal } from '../registry/action.ts'
import { VHOSTS } from '../registry/fields.ts'
import { CHANGE_COMMAND, counted, DRY_RUN, DRY_RUN_OPTION, queueLines } from './standby-parts.ts'
import { STANDBY_SECTION } from './standby-status.ts'

/** The selection is part of the metadata, and of every status. */
const COVERED_VHOSTS_MAX = 10_000
const DRY_RUN_LINE = 'This was a dry run: nothing was changed.'
const UNKNOWN_LAG_LINE =
  'Until that copy is complete the lag is unknown, and a promotion can lose any message of those queues.'

const COVERAGE_TESTS = {
  copied: (before: QueueRecord, after: QueueRecord) => before.standby === undefined && after.standby !== undefined,
  uncovered: (before: QueueRecord, after: QueueRecord) => before.standby !== undefined && after.standby === undefined,
}
const MOVE_TESTS = {
  moved: (before: QueueRecord, after: QueueRecord) =>
    before.standby !== (after.extraStandbys?.movingTo ?? after.standby),
}

export type CoverageChange = {
  readonly outcome: 'dry_run' | 'changed'
  /** The queues and streams that need a first copy. */
  readonly queues_copied: number
  /** The queues and streams whose standby replicas are deleted. */
  readonly queues_uncovered: number
  readonly message: string
}

export const setStandbyVhosts = defineAction({
  name: 'setStandbyVhosts',
  summary: 'Select the virtual hosts whose queues and streams the standby site copies',
  input: z.object({
    covered_vhosts: VHOSTS.default([]).describe('They need not exist yet'),
    all: z.boolean().default(false).describe('Cover all virtual hosts, also future ones'),
    dry_run: DRY_RUN,
  }),
  destroys: 'withOwnDryRun',
  permission: { tag: 'administrator' },
  async run({ app }, { covered_vhosts: names, all, dry_run: isDryRun }): Promise<Outcome<CoverageChange>> {
    if (all === names.length > 0) return refusal('invalid', 'select either all virtual hosts, or name some')
    if (names.length > COVERED_VHOSTS_MAX) return refusal('invalid', `name at most ${COVERED_VHOSTS_MAX} virtual hosts`)

    const command = { kind: 'setStandbyVhosts', vhosts: all ? undefined : names } as const
    const previewed = await preview(app.metadata, () => [command], COVERAGE_TESTS, nextSlice)
    if (!previewed.ok) return previewed

    const [copied, uncovered] = [previewed.value.copied.length, previewed.value.uncovered.length]
    if (!isDryRun) {
      const proposed = await app.propose(command)
      if (!proposed.ok) return proposed
    }

    const verb = isDryRun ? 'would' : 'will'
    const absent = names.filter((name) => app.metadata.vhost(name) === undefined)
    const lines = [
      `The standby site ${verb} copy ${all ? 'all virtual hosts' : `these virtual hosts: ${names.join(', ')}`}`,
      ...absent.map((name) => `Virtual host '${name}' does not exist yet.`),
      ...(copied === 0 ? [] : [`${counted(copied, 'queue')} ${verb} get a first copy.`, UNKNOWN_LAG_LINE]),
      ...(uncovered === 0
        ? []
        : [`${counted(uncovered, 'queue')} ${verb} lose the standby replica, and start empty after a promotion.`]),
      ...queueLines(uncovered, previewed.value.uncovered),
      ...(isDryRun ? [DRY_RUN_LINE] : []),
    ]
    const outcome = isDryRun ? 'dry_run' : 'changed'
    return ok({ outcome, queues_copied: copied, queues_uncovered: uncovered, message: lines.join('\n') })
  },
  route: { at: 'PUT /standby/vhosts', section: STANDBY_SECTION, responds: 'json' },
  commands: [
    {
      ...CHANGE_COMMAND,
      name: 'set_standby_vhosts',
      summary: 'Selects the virtual hosts whose queues and streams the standby site copies',
      usage: '--all | <vhost> [<vhost> ...] [--dry-run]',
      arguments: [
        { name: 'vhost', text: 'Name of a virtual host', field: 'covered_vhosts', isOptional: true, isVariadic: true },
      ],
      options: [
        { flags: '--all', text: 'all virtual hosts, also future ones (the default of a cluster)' },
        DRY_RUN_OPTION,
      ],
    },
  ],
})

export type StandbyRebalance = {
  readonly outcome: 'dry_run' | 'changed'
  /** The queues and streams whose standby replicas move to another node. */
  readonly queues_moved: number
  readonly message: string
}

export const rebalanceStandby = defineAction({
  name: 'rebalanceStandby',
  summary: 'Spread the standby replicas evenly over the standby nodes. Each replica that moves is copied again',
  input: z.object({ dry_run: DRY_RUN }),
  destroys: false,
  permission: { tag: 'administrator' },
  async run({ app }, { dry_run: isDryRun }): Promise<Outcome<StandbyRebalance>> {
    const command = { kind: 'rebalanceStandby' } as const
    const previewed = await preview(app.metadata, () => [command], MOVE_TESTS, nextSlice)
    if (!previewed.ok) return previewed

    const moved = previewed.value.moved.length
    if (!isDryRun) {
      const proposed = await app.propose(command)
      if (!proposed.ok) return proposed
    }

    const subject = `${counted(moved, 'standby replica')} ${isDryRun ? 'would' : 'will'}`
    const consequences = [
      `${subject} move to another node.`,
      'The old replicas stay until the new ones are complete. The reported lag grows meanwhile.',
    ]
    const lines = [
      ...(moved === 0 ? ['The standby replicas are already balanced.'] : consequences),
      ...(isDryRun ? [DRY_RUN_LINE] : []),
    ]
    return ok({ outcome: isDryRun ? 'dry_run' : 'changed', queues_moved: moved, message: lines.join('\n') })
  },
  route: { at: 'POST /standby/rebalance', section: STANDBY_SECTION, responds: 'json' },
  commands: [
    {
      ...CHANGE_COMMAND,
      name: 'rebalance_standby',
      summary: 'Spreads the standby replicas evenly over the standby nodes; each replica that moves is copied again',
      options: [DRY_RUN_OPTION],
    },
  ],
})
