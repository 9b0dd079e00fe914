/** The flags that rewrite the state when they are enabled, because they end a rule that has shaped it. */
import { TARGET_GROUP_SIZE_KEY } from '../../arguments/settings/setting.ts'
import { flagThatEnds } from '../../formats/old-rules.ts'
import type { PolicyRecord, QueueRecord } from '../../schema/record.ts'
import type { Change } from '../../state/change.ts'
import type { MetadataState } from '../../state/state.ts'

/** Derives the queue's settings and replicas from its policies again. */
type UpdateQueue = (target: Change, queue: QueueRecord) => void

/** `flag` has just been enabled. */
export function rewriteForFlag(target: Change, flag: string, updateQueue: UpdateQueue): void {
  if (flag === flagThatEnds('keysExcludeQueueTypes')) matchPoliciesAgain(target, updateQueue)
  if (flag === flagThatEnds('targetGroupSizeIsIgnored')) applyTargetGroupSizes(target, updateQueue)
  if (flag === flagThatEnds('successorsAreUnordered')) recordPartedMirrors(target)
  if (flag === flagThatEnds('classicLimitsDiscard')) liftClassicDeliveryLimits(target, updateQueue)
}

/** Applies the policies that `rabbitmq_4_policy_matching` extends to more queues. No operator policy has their keys. */
function matchPoliciesAgain(target: Change, updateQueue: UpdateQueue): void {
  for (const [vhost, table] of target.state.policies) {
    for (const { record } of target.state.vhosts.get(vhost)?.queues.values() ?? []) {
      const policy = table.match(record.settings.type, record.name)?.record.name
      if (policy !== record.policy) updateQueue(target, { ...record, policy })
    }
  }
}

/** Gives quorum queues the `target-group-size` of their policies. */
function applyTargetGroupSizes(target: Change, updateQueue: UpdateQueue): void {
  const { state } = target
  const hasSize = ({ definition }: PolicyRecord): boolean => definition[TARGET_GROUP_SIZE_KEY] !== undefined
  for (const [vhost, topology] of state.vhosts) {
    const tables = [state.policies.get(vhost), state.operatorPolicies.get(vhost)]
    if (!tables.some((table) => table?.records().some(hasSize))) continue
    for (const { record } of topology.queues.values()) {
      if (state.definitionFor(record)?.[TARGET_GROUP_SIZE_KEY] !== undefined) updateQueue(target, record)
    }
  }
}

/** The queues' settings must be those that a node derives from a snapshot with the flag. */
function liftClassicDeliveryLimits(target: Change, updateQueue: UpdateQueue): void {
  for (const topology of target.state.vhosts.values()) {
    for (const { record } of topology.queues.values()) {
      if (record.settings.type === 'classic' && record.settings.deliveryLimit !== undefined) updateQueue(target, record)
    }
  }
}

function recordPartedMirrors(target: Change): void {
  for (const queue of target.state.queuesNotAlone()) {
    const known = partedBefore(target.state, queue)
    if (known !== queue) target.replaceQueue(known)
  }
}

/** The history is unknown, so any mirror that is down may have been in sync. */
export function partedBefore(state: MetadataState, queue: QueueRecord): QueueRecord {
  const { mirrors, syncSet } = queue
  const downMirrors = mirrors.filter((node) => !syncSet.includes(node) && !state.isRunning(node))
  return !queue.durable || downMirrors.length === 0 ? queue : { ...queue, parted: downMirrors }
}
