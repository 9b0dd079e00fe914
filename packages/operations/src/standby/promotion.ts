/** The forced promotion of the standby site, and the description of what it loses. */

import { type PromotionReport, promotionRefusalText } from '@warren/cluster'
import { ok } from '@warren/kernel'
import { previewPromotion } from '@warren/model'
import { z } from 'zod'
import { nextSlice } from '../node/activity.ts'
import { currentActor } from '../node/current-actor.ts'
import type { NodeControl } from '../node/node-control.ts'
import { defineAction, type Outcome, refusal, unavailable } from '../registry/action.ts'
import {
  CHANGE_COMMAND,
  consequenceLines,
  counted,
  DRY_RUN,
  DRY_RUN_OPTION,
  NAMED_MAX,
  type QueueExample,
  queueLines,
} from './standby-parts.ts'
import { STANDBY_SECTION } from './standby-status.ts'

const PROMOTION_INPUT = z.object({
  dry_run: DRY_RUN,
  force: z.boolean().default(false).describe('Accept the loss of the messages that the standby site has not received'),
})

export type PromotionFacts = {
  readonly outcome: 'dry_run' | 'promoted' | 'already_promoted'
  /** Absent for `already_promoted`. */
  readonly report?: {
    readonly site: string
    /** The site has every message that was confirmed before this Unix time in milliseconds. Null if that is unknown. */
    readonly confirmed_before: number | null
    readonly unreachable_nodes: readonly string[]
    /** The queues whose new leader is an unreachable node. */
    readonly queues_down: number
    /** The durable queues that continue empty, because their vhosts are not covered. */
    readonly queues_empty: number
  }
  readonly message: string
}

export const promoteStandby = defineAction({
  name: 'promoteStandby',
  summary: "Make this node's standby site the primary site, after the primary site was lost",
  input: PROMOTION_INPUT,
  destroys: 'withOwnDryRun',
  permission: { tag: 'administrator' },
  run: ({ node }, input) => runPromotion(node, input),
  route: { at: 'POST /standby/promotion', section: STANDBY_SECTION, responds: 'json' },
  commands: [
    {
      ...CHANGE_COMMAND,
      name: 'promote_standby',
      summary: "Makes the target node's standby site the primary site, after the primary site was lost",
      options: [
        DRY_RUN_OPTION,
        { flags: '--force', text: 'accepts the loss of the messages that the standby site has not received' },
      ],
    },
  ],
})

/** Needs no running application: after an interrupted switchover, the start may be waiting for the lost site. */
export async function runPromotion(
  node: NodeControl,
  { dry_run: isDryRun, force: isForced }: z.output<typeof PROMOTION_INPUT>,
): Promise<Outcome<PromotionFacts>> {
  const result = await node.promoteSite({ isDryRun, isForced, actor: currentActor() })
  if (!result.ok) {
    const { error } = result
    const text = promotionRefusalText(error)
    if (error.kind === 'unavailable') return unavailable(text)
    if (error.kind !== 'notForced') return refusal('conflict', text)
    return refusal('conflict', [text, ...lossLines(error.report, 'would be'), ...(await effectLines(node))].join('\n'))
  }

  const { value } = result
  if (value.kind === 'alreadyPromoted') {
    return ok({ outcome: 'already_promoted', message: 'This site has already been promoted. Nothing was changed.' })
  }

  const { site } = value.report
  const report = reportFacts(value.report)
  if (value.kind === 'dryRun') {
    const lines = [`Site ${site} would become the primary site.`, ...lossLines(value.report, 'would be')]
    return ok({
      outcome: 'dry_run',
      report,
      message: [...lines, ...(await effectLines(node)), 'This was a dry run: nothing was changed.'].join('\n'),
    })
  }
  const lines = [`Site ${site} is now the primary site. Point the clients to it.`, ...lossLines(value.report, 'may be')]
  return ok({ outcome: 'promoted', report, message: lines.join('\n') })
}

/** The objects that the promotion's command deletes or breaks. The promotion itself does not wait for this dry run. */
async function effectLines(node: NodeControl): Promise<readonly string[]> {
  const metadata = await node.lastMetadata()
  const previewed = metadata && (await previewPromotion(metadata, node.id, nextSlice))
  if (previewed?.ok !== true) return []

  const { deleted, deletedExchanges, belowMinimum } = previewed.value
  const transient = deleted.filter(({ durable }) => !durable)
  const about = (examples: readonly QueueExample[], noun: string, consequence: string): readonly string[] =>
    consequenceLines({ count: examples.length, examples }, noun, consequence)
  return [
    ...about(
      deleted.filter(({ durable }) => durable),
      'durable queue',
      'would be deleted, with all messages',
    ),
    ...consequenceLines(
      { count: transient.length, examples: transient.slice(0, NAMED_MAX) },
      'non-durable queue',
      'would be deleted',
    ),
    ...about(deletedExchanges, 'exchange', 'would be deleted, with all bindings'),
    ...about(belowMinimum, 'queue', 'would reject every publish, with fewer replicas than min-in-sync'),
  ]
}

function reportFacts(report: PromotionReport): NonNullable<PromotionFacts['report']> {
  return {
    site: report.site,
    confirmed_before: report.confirmedBeforeMs === undefined ? null : Math.floor(report.confirmedBeforeMs),
    unreachable_nodes: report.unreachableNodes,
    queues_down: report.downQueueCount,
    queues_empty: report.emptyQueueCount,
  }
}

type Tense = 'would be' | 'may be'

function lossLines(report: PromotionReport, tense: Tense): readonly string[] {
  const { unreachableNodes, downQueueCount, emptyQueueCount, emptyQueues } = report
  const lines = [...messageLossLines(report, tense)]

  if (emptyQueueCount > 0) {
    lines.push(`Durable queues that start empty, because their vhosts are not covered: ${emptyQueueCount}`)
    lines.push(...queueLines(emptyQueueCount, emptyQueues))
  }
  if (unreachableNodes.length > 0) {
    const consequence = `${counted(downQueueCount, 'queue')} ${tense} down until they return`
    lines.push(`Nodes of this site are unreachable (${unreachableNodes.join(', ')}): ${consequence}.`)
  }
  return lines
}

function messageLossLines(report: PromotionReport, tense: Tense): readonly string[] {
  if (report.isSwitchedOver)
    return ['The switchover to this site was committed, so it has every message of its durable queues.']

  return [
    copiedMessagesLine(report),
    'If the old site returns with its data, it keeps the missing messages for republishing.',
    'Recent changes to users, permissions and other definitions can be missing until then. Repeat any recent revocation of access.',
    `Transient messages and non-durable queues ${tense === 'would be' ? tense : 'are'} lost.`,
    `Recently acknowledged messages ${tense} delivered again, marked as redelivered.`,
  ]
}

function copiedMessagesLine({ confirmedBeforeMs, isFormerPrimary }: PromotionReport): string {
  if (confirmedBeforeMs !== undefined) {
    return `The site has every persistent message that was confirmed before ${new Date(confirmedBeforeMs).toISOString()}. Later ones can be missing.`
  }
  return isFormerPrimary === true
    ? 'The site has every persistent message that was confirmed before the last switchover. Any that the other site has confirmed since can be missing.'
    : 'The first copy is not known to be complete, so any message can be missing.'
}
