// Checks that the definition changes that nodes accepted during a cut still hold after it.
import { pause } from '../chaos/chaos-clients.ts'
import { open } from '../clients/index.ts'
import type { LocalNode } from '../nodes/index.ts'
import { DEFINED_EXCHANGE, type ServiceProbe } from './service-probe.ts'

const DIFFERENCES_SHOWN = 3
const MERGE_MS = 20_000
const REMOVAL_MS = 20_000
const RETRY_MS = 500

interface DefinitionsCheck {
  /** Without a fork no side loses, so every accepted change must hold. */
  readonly canFork: boolean
  /** Changes that were accepted before this time must always hold. */
  readonly cutMs: number
}

/**
 * Returns the violations. A merge keeps the declarations of both sides, but not a losing side's deletion of a queue that
 * the winner could use. All changes of at least one node must therefore hold, and the declarations of every node.
 * Definitions must not change during the check. Afterwards the probes start empty.
 */
export async function checkDefinitions(probes: readonly ServiceProbe[], check: DefinitionsCheck): Promise<string[]> {
  const [first] = probes
  if (first === undefined) return []
  const present = check.canFork ? await mergedQueues(first.node, probes) : await presentQueues(first.node)
  const violations: string[] = []
  const lost: string[] = []
  let isAnyComplete = false
  for (const { node, answered } of probes) {
    const wrong = [...answered].filter(([queue, { isThere }]) => present.has(queue) !== isThere)
    const certain = check.canFork ? wrong.filter(([, { isThere, atMs }]) => isThere || atMs < check.cutMs) : wrong
    for (const [queue, { isThere }] of certain.slice(0, DIFFERENCES_SHOWN))
      violations.push(`${queue} was ${isThere ? 'declared' : 'deleted'} at ${node.name}, and that does not hold`)
    if (wrong.length === 0) isAnyComplete ||= [...answered.values()].some(({ atMs }) => atMs >= check.cutMs)
    else lost.push(`${node.name} lost ${wrong.length} of ${answered.size} answers`)
  }
  if (lost.length > 0 && !isAnyComplete) violations.push(`nobody's answers all hold: ${lost.join(', ')}`)
  for (const { answered } of probes) answered.clear()
  await removeAll(probes, present)
  return violations
}

/** Waits for the declared queues, because the nodes can agree before a losing side's changes are merged. */
async function mergedQueues(node: LocalNode, probes: readonly ServiceProbe[]): Promise<ReadonlySet<string>> {
  const declared = probes.flatMap(({ answered }) => [...answered]).filter(([, { isThere }]) => isThere)
  const deadlineMs = performance.now() + MERGE_MS
  let present = await presentQueues(node)
  while (declared.some(([queue]) => !present.has(queue)) && performance.now() < deadlineMs) {
    await pause(RETRY_MS)
    present = await presentQueues(node)
  }
  return present
}

/** The queues of the probes that exist and are bound. */
async function presentQueues(node: LocalNode): Promise<ReadonlySet<string>> {
  const queues = await node.list('list_queues', ['name'])
  const bindings = await node.list('list_bindings', ['source_name', 'destination_name'])
  if (queues === undefined || bindings === undefined) throw new Error(`${node.name} lists nothing`)
  const bound = (bindings.rows as readonly { source_name: string; destination_name: string }[])
    .filter(({ source_name: source }) => source === DEFINED_EXCHANGE)
    .map(({ destination_name: queue }) => queue)
  const names = new Set((queues.rows as readonly { name: string }[]).map(({ name }) => name))
  return new Set(bound.filter((queue) => names.has(queue)))
}

/**
 * Also deletes the queues whose requests were never answered. On an overloaded machine a node may be declared down at
 * this moment, so it retries on other nodes. Leftover queues do no harm.
 */
async function removeAll(probes: readonly ServiceProbe[], queues: ReadonlySet<string>): Promise<void> {
  const deadlineMs = performance.now() + REMOVAL_MS
  for (let attempt = 0; performance.now() < deadlineMs; attempt += 1) {
    const { node } = probes[attempt % probes.length] as ServiceProbe // There is one.
    try {
      const connection = await open(node.uri)
      const channel = await connection.createChannel()
      channel.on('error', () => undefined) // The call that caused the error rejects.
      await Promise.all([...queues].map((queue) => channel.deleteQueue(queue)))
      await connection.close()
      return
    } catch {
      await pause(RETRY_MS)
    }
  }
}
