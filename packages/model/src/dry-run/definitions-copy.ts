/** Copies the definitions, so that a dry run can apply any command about them. Records are immutable, and so shared. */
import type { QueueName, VhostName } from '@warren/kernel'
import { exchangeBytes } from '../memory/definition-bytes.ts'
import { VhostTopology } from '../routing/topology.ts'
import { LIMITS_NAME, VHOST_LIMITS } from '../schema/parameters.ts'
import { Change } from '../state/change.ts'
import { type MetadataState, parameterKey } from '../state/state.ts'
import { copyOfMembers } from './dry-run.ts'

/** Copying this many records takes about a millisecond. */
const SLICE_RECORDS = 256

/** The names of the queues that a partial copy must have. */
export type QueueSelection = ReadonlySet<string>

/**
 * Yields between slices, and returns the state as it was at the first step. Only the vhosts in `filled` have their
 * exchanges, queues, bindings and policies. With `selects`, the copy may lack the other queues and their bindings. The
 * nodes' loads, which decide where new replicas go, are those of the whole state at the last step.
 */
export function* copyDefinitions(
  state: MetadataState,
  filled: ReadonlySet<VhostName>,
  selects?: QueueSelection,
): Generator<void, MetadataState> {
  const copy = copyOfMembers(state)
  const filling = new Change(copy, copy.appliedIndex)
  const steps: Iterable<void>[] = [
    each(state.users.values(), (user) => filling.putUser(user)),
    each(state.permissions.values(), (permission) => filling.putPermission(permission)),
    each(state.topicPermissions.values(), (permission) => filling.putTopicPermission(permission)),
    each(state.parameters.values(), (parameter) => filling.putParameter(parameter)),
  ]
  for (const [vhost, original] of state.vhosts) {
    const topology = new VhostTopology(original.record, copy.routingCounter)
    copy.vhosts.set(vhost, topology)
    if (!filled.has(vhost)) continue
    const isLimited = state.parameters.has(parameterKey({ component: VHOST_LIMITS, vhost, name: LIMITS_NAME }))
    const names = isLimited ? undefined : (selects as ReadonlySet<QueueName> | undefined) // `max-queues` counts all.
    const queues = names === undefined ? [...original.queues.values()] : original.selectQueues(names)
    steps.push(
      each(state.policies.get(vhost)?.records() ?? [], (policy) => filling.putPolicy(policy)),
      each(state.operatorPolicies.get(vhost)?.records() ?? [], (policy) => filling.putOperatorPolicy(policy)),
      each(recordsOf(original.exchanges.values()), (exchange) => {
        topology.addExchange(exchange)
        copy.totals.add(vhost, exchangeBytes(exchange))
      }),
      each(recordsOf(queues), (queue) => filling.addQueue(queue)),
      each(recordsOf(original.bindings(queues)), (binding) => filling.addBinding(binding)),
    )
  }

  let count = 0
  for (const step of steps) {
    for (const _ of step) {
      count += 1
      if (count % SLICE_RECORDS === 0) yield
    }
  }
  copy.copyLoadFrom(state)
  return copy
}

function recordsOf<Item>(nodes: Iterable<{ readonly record: Item }>): readonly Item[] {
  return Array.from(nodes, ({ record }) => record)
}

/** Lists the records at once, and adds one of them in each later step. */
function each<Item>(records: Iterable<Item>, add: (record: Item) => void): Iterable<void> {
  const listed = [...records]
  return (function* () {
    for (const record of listed) yield add(record)
  })()
}
