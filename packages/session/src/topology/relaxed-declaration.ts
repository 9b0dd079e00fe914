/** Lets a client that insists on classic queues use a quorum queue. */
import type { TopologyCommand } from '@warren/auth'
import { differenceInPlace, queueTypeOf } from '@warren/model'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { findQueue } from './lookups.ts'

type Declaration = Extract<TopologyCommand, { kind: 'declareQueue' }>

/** The arguments that must still match, as in RabbitMQ. */
const COMPARED: ReadonlySet<string> = new Set([
  'x-dead-letter-exchange',
  'x-dead-letter-routing-key',
  'x-expires',
  'x-max-length',
  'x-max-length-bytes',
  'x-message-ttl',
  'x-single-active-consumer',
])

/** Replaces the properties that need not match by those of the existing quorum queue, if the node is configured so. */
export function relaxDeclaration(scope: ChannelScope, declaration: Declaration): Declaration {
  if (!scope.broker.config.relaxesQuorumRedeclaration || declaration.exclusive) return declaration
  const queue = findQueue(scope, declaration.name)
  if (queue?.settings.type !== 'quorum' || queueTypeOf(declaration.arguments) !== 'classic') return declaration

  const relaxed = { ...declaration, durable: queue.durable, autoDelete: queue.autoDelete }
  // A queue that was changed in place accepts its former arguments.
  const { featureFlags } = scope.broker.metadata.current
  if (differenceInPlace(declaration.arguments, queue, featureFlags) === undefined) return relaxed
  const compared = declaration.arguments.filter(({ name }) => COMPARED.has(name))
  const others = queue.arguments.filter(({ name }) => !COMPARED.has(name))
  return { ...relaxed, arguments: [...compared, ...others] }
}
