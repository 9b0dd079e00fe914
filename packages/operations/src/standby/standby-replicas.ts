/** The actions that choose which queues the standby site copies, and which of its nodes holds each copy. */

import { fail, ok, type VhostName } from '@warren/kernel'
import { type Metadata, type QueueRecord, standbyNodeFor } from '@warren/model'
import { z } from 'zod'
import { eachQueue } from '../node/each-queue.ts'
import { defineAction, type Outcome, refusal } from '../registry/action.ts'
import { VHOSTS } from '../registry/fields.ts'
import { CHANGE_COMMAND, counted, DRY_RUN, DRY_RUN_OPTION } from './standby-parts.ts'
import { STANDBY_SECTION } from './standby-status.ts'

/** The selection is part of the metadata, and of every status. */
const COVERED_VHOSTS_MAX = 10_000
const DRY_RUN_LINE = 'This was a dry run: nothing was changed.'
const UNKNOWN_LAG_LINE =
  'Until that copy is complete the lag is unknown, and a promotion can lose any message of those queues.'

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
  permission: { tag: 'administrator' },
  async run({ app }, { covered_vhosts: names, all, dry_run: isDryRun }): Promise<Outcome<CoverageChange>> {
    if (all === names.length > 0) return refusal('invalid', 'select either all virtual hosts, or name some')
    if (names.length > COVERED_VHOSTS_MAX) return refusal('invalid', `name at most ${COVERED_VHOSTS_MAX} virtual hosts`)

    const vhosts = all ? undefined : names
    const { copied, uncovered } = await coverageChange(app.metadata, vhosts)
    if (!isDryRun) {
      const proposed = await app.propose({ kind: 'setStandbyVhosts', vhosts })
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

async function coverageChange(
  metadata: Metadata,
  vhosts: readonly VhostName[] | undefined,
): Promise<{ readonly copied: number; readonly uncovered: number }> {
  const covered = vhosts === undefined ? undefined : new Set(vhosts)
  const hasStandby = metadata.standbySite !== undefined
  let copied = 0
  let uncovered = 0
  await eachQueue(metadata, ({ durable, vhost, standby }) => {
    const isCovered = hasStandby && durable && (covered?.has(vhost) ?? true)
    if (isCovered && standby === undefined) copied += 1
    if (!isCovered && standby !== undefined) uncovered += 1
  })
  return { copied, uncovered }
}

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
  permission: { tag: 'administrator' },
  async run({ app }, { dry_run: isDryRun }): Promise<Outcome<StandbyRebalance>> {
    const nodes = Array.from(app.metadata.standbyMembers(), ({ id }) => id)
    if (nodes.length === 0) return fail({ kind: 'siteConflict', reason: 'noStandby' })

    const moves = (queue: QueueRecord) => queue.standby !== undefined && queue.standby !== standbyNodeFor(queue, nodes)
    let moved = 0
    await eachQueue(app.metadata, (queue) => {
      if (moves(queue)) moved += 1
    })
    if (!isDryRun) {
      const proposed = await app.propose({ kind: 'rebalanceStandby' })
      if (!proposed.ok) return proposed
    }

    const consequence = `${isDryRun ? 'would' : 'will'} be deleted, and copied again from the primary site to another node.`
    const lines = [
      ...(moved === 0
        ? ['The standby replicas are already balanced.']
        : [`${counted(moved, 'standby replica')} ${consequence}`, UNKNOWN_LAG_LINE]),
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
