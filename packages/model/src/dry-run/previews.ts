/** The losses of removing a member and of changing the primary site, as a dry run of their commands finds them. */
import { fail, type NodeId, ok, type Result } from '@warren/kernel'
import { removalLoss } from '../recovery/removal-loss.ts'
import type { DomainError } from '../schema/domain-error.ts'
import { namedNodes } from '../schema/groups/node-group.ts'
import { needsMajority } from '../schema/queue-types.ts'
import { completeReplicas, replicasMin } from '../schema/quorum.ts'
import type { ExchangeRecord, MemberRecord, QueueRecord } from '../schema/record.ts'
import { replicaCount } from '../schema/replica-count.ts'
import type { DryRunPart, DryRunScript } from './dry-run.ts'
import { promotion, switchover } from './site-scripts.ts'

interface Metadata {
  readonly featureFlags: ReadonlySet<string>
  allMembers(): Iterable<MemberRecord>
  dryRun(script: DryRunScript): Iterable<DryRunPart>
}

/** Resolves when the caller's scheduler allows another slice of work. */
type NextSlice = () => Promise<void>
/** Selects queues that survive the commands, by their records before and after. */
type QueueTest = (before: QueueRecord, after: QueueRecord) => boolean

/** The lists have the present records. */
export type Preview<List extends string> = Readonly<Record<List | 'deleted', readonly QueueRecord[]>> & {
  readonly deletedExchanges: readonly ExchangeRecord[]
}

/** Runs the script on a copy of the metadata, and lists the deleted objects and the queues that pass each test. */
export async function preview<List extends string>(
  metadata: Metadata,
  script: DryRunScript,
  tests: Readonly<Record<List, QueueTest>>,
  nextSlice: NextSlice,
): Promise<Result<Preview<List>, DomainError>> {
  const lists = Object.entries<QueueTest>(tests).map(([name, test]) => ({ name, test, queues: [] as QueueRecord[] }))
  const deleted: QueueRecord[] = []
  const deletedExchanges: ExchangeRecord[] = []
  for (const part of metadata.dryRun(script)) {
    if (part.refusal !== undefined) return fail(part.refusal)
    for (const exchange of part.deletedExchanges) deletedExchanges.push(exchange)
    for (const { before, after } of part.queues) {
      if (after === undefined) deleted.push(before)
      else for (const { test, queues } of lists) if (test(before, after)) queues.push(before)
    }
    await nextSlice()
  }

  // The names are the keys of `tests`.
  const selected = Object.fromEntries(lists.map(({ name, queues }) => [name, queues])) as Record<List, QueueRecord[]>
  return ok({ ...selected, deleted, deletedExchanges } as Preview<List>)
}

/**
 * `restored`: continues with the standby site's copy. `incomplete`: continues on a replica that was not in sync.
 * `withoutStandby`: loses its only standby replica.
 */
export type RemovalPreview = Preview<'restored' | 'incomplete' | 'withoutStandby'>

export function previewRemoval(
  metadata: Metadata,
  id: NodeId,
  nextSlice: NextSlice,
): Promise<Result<RemovalPreview, DomainError>> {
  const removed = namedNodes(metadata, id)
  const tests = {
    restored: (before, after) => removed.includes(before.leader) && after.isRestoring === true,
    incomplete: (before, after) => after.isRestoring !== true && !completeReplicas(before).includes(after.leader),
    withoutStandby: (before) => {
      const loss = removalLoss(metadata, before, removed)
      return loss.kind === 'standbyReplica' && loss.isLast
    },
  } satisfies Record<string, QueueTest>
  return preview(metadata, () => removed.map((node) => ({ kind: 'removeMember', id: node })), tests, nextSlice)
}

function lacksReplicas(queue: QueueRecord): boolean {
  return !needsMajority(queue) && replicaCount(queue) < replicasMin(queue)
}

const SITE_CHANGE_TESTS = {
  /** In the new primary site. */
  fewerReplicas: (before, after) => replicaCount(after) < replicaCount(before),
  /** The queue would reject every publish, because it has fewer replicas than its `min-in-sync`. */
  belowMinimum: (before, after) => lacksReplicas(after) && !lacksReplicas(before),
} satisfies Record<string, QueueTest>

export type SiteChangePreview = Preview<keyof typeof SITE_CHANGE_TESTS>

/** The state after a planned switchover, once all nodes of the new site have started. */
export function previewSwitchover(
  metadata: Metadata,
  nextSlice: NextSlice,
): Promise<Result<SiteChangePreview, DomainError>> {
  return preview(metadata, switchover, SITE_CHANGE_TESTS, nextSlice)
}

/** As `previewSwitchover`, for a forced promotion of the node's site. */
export function previewPromotion(
  metadata: Metadata,
  node: NodeId,
  nextSlice: NextSlice,
): Promise<Result<SiteChangePreview, DomainError>> {
  return preview(metadata, (copy) => promotion(copy, node, []), SITE_CHANGE_TESTS, nextSlice)
}
