/**
 * The commands for a node whose process is down. `force_boot`, `rename_cluster_node` and `forget_cluster_node
 * --offline` write a request to its data directory, and its next start applies the request. The preconditions are
 * RabbitMQ's, as far as they can be checked from the directory.
 */

import { resolve } from 'node:path'
import { ok, parseNodeName, type Result, withoutPort } from '@warren/kernel'
import { type BootIntent, findDataVolume, type StoppedNode, type StoppedNodeError } from '@warren/node-files'
import { usageTail } from '../command-line/help-text.ts'
import type { Invocation, UsageError } from '../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_UNAVAILABLE } from '../spec/exit-code.ts'
import type { CtlRun } from './ctl-run.ts'

interface DownRun extends Pick<CtlRun, 'output' | 'environment' | 'stoppedNodes' | 'service'> {
  /** Whether the application of that member is running. */
  readonly isRunning: (node: string) => Promise<boolean>
  banner(): void
}

type Pairs = BootIntent['rename']

const NO_METADATA =
  'this node has no cluster metadata to start from; run force_boot on a disc node that has run in the cluster'

/** Resolves to the exit code. */
export async function runWhileDown(invocation: Invocation, run: DownRun): Promise<number> {
  if (invocation.arguments.length % 2 !== 0 && invocation.spec.name === 'rename_cluster_node') {
    const usage = usageTail(invocation.argv, invocation.spec, run.output.style)
    run.output.writeError(`Error: Bad argument: Argument list should contain even number of nodes\n${usage}`)
    return EXIT_BAD_DATA
  }
  run.banner()
  const refusal = await writeIntent(invocation, run)
  if (refusal === undefined) return 0
  run.output.writeError(`Error:\n${refusal.text}\n`)
  return refusal.exitCode
}

async function writeIntent(invocation: Invocation, run: DownRun): Promise<UsageError | undefined> {
  const pairs = invocation.spec.name === 'rename_cluster_node' ? inPairs(invocation.arguments) : []
  const bad = invocation.arguments.find((name) => !parseNodeName(name).ok)
  if (bad !== undefined) return { exitCode: EXIT_BAD_DATA, text: `Unsupported node name: ${bad}` }
  // `-n` may give the old or the new name of the node.
  const name = pairs.find(([, to]) => to === invocation.node)?.[0] ?? invocation.node
  const located = directoryOf(name, invocation, run)
  if (!located.ok) return unavailable(located.error)
  const directory = located.value
  const read = await run.stoppedNodes.readNode(directory)
  if (!read.ok) return directoryRefusal(read.error, name, directory)
  const node = read.value
  if (node.name !== name)
    return unavailable(`the data directory ${directory} belongs to node ${node.name}, not to ${name}`)
  switch (invocation.spec.name) {
    case 'rename_cluster_node':
      return rename(node, pairs, directory, run)
    case 'forget_cluster_node':
      return forget(node, invocation, directory, run)
    default:
      if (node.role === 'ram' || node.lacksMetadata) return unavailable(NO_METADATA)
      await run.stoppedNodes.addIntent(directory, { isForced: true })
      return undefined
  }
}

async function forget(
  node: StoppedNode,
  invocation: Invocation,
  directory: string,
  run: DownRun,
): Promise<UsageError | undefined> {
  const member = withoutPort(invocation.arguments[0] ?? '')
  if (!node.others.some((other) => withoutPort(other) === member)) {
    return unavailable("{:not_a_cluster_node, 'The node selected is not in the cluster.'}")
  }
  if (node.lacksMetadata) return unavailable(NO_METADATA)
  const running = await Promise.all(node.others.map((other) => run.isRunning(other)))
  if (node.role === 'ram' || running.includes(true)) {
    return unavailable(
      "{:removing_node_from_offline_node, 'To remove a node remotely from an offline node, the node you are removing from must be a disc node and all the other nodes must be offline.'}",
    )
  }
  const losses = await run.stoppedNodes.previewRemoval(directory, member)
  if (losses?.refusal !== undefined && invocation.options['force'] !== true) return unavailable(losses.refusal)

  await run.stoppedNodes.addIntent(directory, { isForced: true, forget: [member] })
  const warnings = losses?.warnings ?? [
    `the metadata could not be read; the next start deletes the queues that exist only on node ${member}, and logs their names`,
  ]
  for (const warning of warnings) run.output.writeError(`Warning: ${warning}\n`)
  return undefined
}

async function rename(
  node: StoppedNode,
  pairs: Pairs,
  directory: string,
  run: DownRun,
): Promise<UsageError | undefined> {
  const members = [node.name, ...node.others.map(withoutPort)]
  const from = pairs.map(([old]) => old)
  const to = pairs.map(([, name]) => name)
  if ((await run.stoppedNodes.readIntent(directory)).rename.length > 0) {
    return renameFailed("{:rename_in_progress, 'Restart node under old name to roll back'}")
  }
  if (new Set(to).size !== to.length) return renameFailed(`{:duplicate_node, ${atoms(to)}}`)
  const nonMembers = from.filter((name) => !members.includes(name))
  if (nonMembers.length > 0) return renameFailed(`{:nodes_not_in_cluster, ${atoms(nonMembers)}}`)
  const taken = to.filter((name) => members.includes(name))
  if (taken.length > 0) return renameFailed(`{:nodes_already_in_cluster, ${atoms(taken)}}`)
  await run.stoppedNodes.addIntent(directory, { rename: pairs })
  return undefined
}

function directoryOf(name: string, { options }: Invocation, run: DownRun): Result<string, string> {
  const { workingDirectory } = run.stoppedNodes
  const given = options['data-dir'] ?? (run.environment['WARREN_DATA_DIR'] || run.service?.dataDirectory) ?? ''
  if (given !== '') return ok(resolve(workingDirectory, String(given)))
  return findDataVolume(run.environment, name)?.dataDirectory ?? ok(resolve(workingDirectory, `.warren/${name}`))
}

function directoryRefusal(error: StoppedNodeError, name: string, directory: string): UsageError {
  switch (error.kind) {
    case 'notThere':
      return unavailable(
        `node ${name} is not responding, and ${directory} contains no node data; specify its data directory with --data-dir or WARREN_DATA_DIR`,
      )
    case 'inUse':
      return unavailable(`node ${name} is not responding, but ${directory} is in use by ${error.holder}`)
    case 'unreadable':
      return unavailable(`${directory}: ${error.text}`)
  }
}

export function inPairs(names: readonly string[]): Pairs {
  const pairs: (readonly [string, string])[] = []
  for (let at = 0; at + 1 < names.length; at += 2) pairs.push([names[at] ?? '', names[at + 1] ?? ''])
  return pairs
}

function unavailable(text: string): UsageError {
  return { exitCode: EXIT_UNAVAILABLE, text }
}

function renameFailed(why: string): UsageError {
  return unavailable(`{:rename_failed, ${why}}`)
}

function atoms(names: readonly string[]): string {
  return `[${names.map((name) => (/^[a-zA-Z_][\w@]*$/.test(name) ? `:${name}` : `:"${name}"`)).join(', ')}]`
}
