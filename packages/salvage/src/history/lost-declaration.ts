/**
 * Declares a durable queue or stream again that only a lost history has, once an operator has decided to republish its
 * messages. The commands are recorded while that history is still known, as proposals in base64.
 */
import type { MetadataAccess, ProposeOutcome } from '@warren/cluster'
import type { ExchangeName, QueueName } from '@warren/kernel'
import {
  type Command,
  decodeProposal,
  encodeProposal,
  isReservedName,
  type Metadata,
  type QueueRecord,
  servedResource,
} from '@warren/model'

/** The vhost, the exchange or queue that an internal queue serves, and the queue itself. */
export type Declaration = readonly string[]

export function declarationOf(metadata: Metadata, queue: QueueRecord): Declaration {
  const commands: Command[] = []
  const vhost = metadata.vhost(queue.vhost)
  if (vhost !== undefined) commands.push({ kind: 'addVhost', ...vhost })

  // The rest of an internal queue's name is the name of an exchange or a queue.
  const served = servedResource(queue.name)
  const exchange = served?.kind === 'exchange' && metadata.exchange(queue.vhost, served.name as ExchangeName)
  const source = served?.kind === 'queue' && metadata.queue(queue.vhost, served.name as QueueName)
  if (exchange) {
    const { name, type, durable, autoDelete, internal } = exchange
    const flags = { durable, autoDelete, internal }
    commands.push({ kind: 'declareExchange', vhost: queue.vhost, name, type, ...flags, arguments: exchange.arguments })
  }
  if (source) commands.push(declareQueue(source))
  commands.push(declareQueue(queue))

  return commands.map((command) =>
    Buffer.from(encodeProposal({ proposer: '', sequence: 0, floor: 0, command })).toString('base64'),
  )
}

/** Declares whatever is missing. Returns the reason if that fails. */
export async function declareAgain(
  access: Pick<MetadataAccess, 'current' | 'propose'>,
  declaration: Declaration,
): Promise<string | undefined> {
  for (const text of declaration) {
    const proposal = decodeProposal(Buffer.from(text, 'base64'))
    if (!proposal.ok) return 'the saved declaration cannot be read: declare the queue'
    const command = neededIn(access.current, proposal.value.command)
    if (command === undefined) continue

    const outcome = await new Promise<ProposeOutcome>((resolve) => access.propose(command, resolve))
    if (!outcome.ok) return `the queue cannot be declared again: ${outcome.error.kind}`
  }
  return undefined
}

function declareQueue(queue: QueueRecord): Command {
  const { vhost, name, autoDelete, leader, declaredBy, quorumDefaults } = queue
  return {
    kind: 'declareQueue',
    vhost,
    name,
    durable: true,
    autoDelete,
    exclusive: false,
    serverNamed: isReservedName(name),
    arguments: queue.arguments,
    leader,
    mirrors: [],
    ...(declaredBy === undefined ? {} : { user: declaredBy }),
    ...(quorumDefaults === undefined ? {} : { quorumDefaults }),
  }
}

/** Undefined if the object exists. A queue is placed on the running node that leads the fewest. */
function neededIn(metadata: Metadata, command: Command): Command | undefined {
  if (command.kind === 'addVhost') return metadata.vhost(command.name) === undefined ? command : undefined
  if (command.kind === 'declareExchange') {
    return metadata.exchange(command.vhost, command.name) === undefined ? command : undefined
  }
  if (command.kind !== 'declareQueue' || metadata.queue(command.vhost, command.name) !== undefined) return undefined

  const running = [...metadata.members()].filter((member) => member.running).map(({ id }) => id)
  const [leader = command.leader] = running.sort((a, b) => metadata.leaderCount(a) - metadata.leaderCount(b))
  return { ...command, leader }
}
