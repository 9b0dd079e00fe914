// Writes offline sessions into the nodes' metadata snapshots, which takes a small part of the CPU time that clients need.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { present, type QueueName } from '@warren/kernel'
import { type Command, decodeProposal, Metadata } from '@warren/model'
import { fastCrc32, NodeDisk } from '@warren/platform'
import { RaftLog } from '@warren/storage'
import type { LocalNode } from '@warren/testkit/nodes'

const FIRST_DEVICE = 'device-0'
/** The metadata leader settles the definitions about as often. */
const SESSIONS_PER_SETTLEMENT = 500

type StoredLog = Awaited<ReturnType<typeof RaftLog.open>>

/** The nodes must have been killed after device 0 created its session. The other devices get copies of that session. */
export async function preloadSessions(nodes: readonly LocalNode[], count: number): Promise<void> {
  const logs = await Promise.all(nodes.map(openRaftLog))
  const { snapshot, entries } = present(logs.toSorted((one, other) => other.log.lastIndex - one.log.lastIndex)[0])
  const metadata = snapshot === undefined ? new Metadata() : Metadata.restore(snapshot.state)
  const commands: Command[] = []
  for (const { index, data } of entries) {
    const proposal = decodeProposal(data)
    if (!proposal.ok || index <= metadata.appliedIndex) continue
    metadata.apply(index, proposal.value)
    commands.push(proposal.value.command)
  }

  const last = present(entries.at(-1))
  const index = copySession(metadata, commands, { count, lastIndex: last.index })
  const configuration = { voters: Array.from(metadata.members(), ({ id }) => id), learners: [] }
  const stored = {
    snapshot: { index, term: last.term, configuration, state: metadata.snapshot() },
    hardState: { term: last.term + 1, votedFor: undefined, commitIndex: index },
    entries: [],
  }
  for (const { log } of logs) {
    await new Promise<void>((done, failed) => log.persist(stored, (error) => (error ? failed(error) : done())))
    await log.close()
  }
}

async function openRaftLog({ options: { folder } }: LocalNode): Promise<StoredLog> {
  const { id } = JSON.parse(readFileSync(join(folder, 'node.json'), 'utf8')) as { readonly id: string }
  return RaftLog.open(await NodeDisk.open(join(folder, 'raft')), fastCrc32, { nodeId: id, salt: 1 })
}

/** Returns the index of the last command. */
function copySession(
  metadata: Metadata,
  commands: readonly Command[],
  { count, lastIndex }: { readonly count: number; readonly lastIndex: number },
): number {
  const declarations = commands.filter((command) => command.kind === 'declareQueue')
  const declaration = present(declarations.find(({ name }) => name.includes(FIRST_DEVICE)))
  const bindings = metadata.bindingsTo(present(metadata.queue(declaration.vhost, declaration.name)))
  const members = [...metadata.members()]
  let index = lastIndex
  const apply = (command: Command): void => {
    index += 1
    const { outcome } = metadata.apply(index, { proposer: 'benchmark', sequence: index, floor: index - 1, command })
    if (!outcome.ok) throw new Error(`${command.kind} was refused: ${outcome.error.kind}`)
  }

  for (let number = 1; number < count; number += 1) {
    const name = declaration.name.replace(FIRST_DEVICE, `device-${number}`) as QueueName
    apply({ ...declaration, name, leader: present(members[number % members.length]).id })
    for (const binding of bindings) apply({ kind: 'bind', ...binding, destination: { kind: 'queue', name } })
    if (number % SESSIONS_PER_SETTLEMENT === 0) apply({ kind: 'settleDefinitions', upTo: index })
  }
  return index
}
