/** The definitions of this cluster as a RabbitMQ takes them, by its release and plugins: what it does not is left out or changed, and told. */
import { SHOVEL } from '@warren/shovel'
import { type JsonObject, sectionOf } from '../../definitions/definition-document.ts'
import { queueOfShovel } from '../carrying/carried-queue.ts'
import { keyOf } from '../name-key.ts'
import type { OldOverview } from '../rabbitmq/old-broker.ts'
import { isRefusedArgument, isRelease4, isStrictRelease } from '../rabbitmq/release.ts'
import { type AdaptedDefinitions, bindingName, type Difference } from './adapted-definitions.ts'
import { definitionOf } from './adapted-policy.ts'
import { argumentsOf, typeOf } from './definitions-file.ts'

const AS_THEY_ARE = ['users', 'vhosts', 'permissions', 'topic_permissions'] as const
/** Policies and parameters may have keys that only Warren knows, and addresses that mean something else there. */
const STAYS = 'it was made here, and stays here: set it there if it is needed'
const NO_MIRRORS = 'RabbitMQ 4 has no mirrored queues: those of this policy have one replica there'

/** `own`: what is here and not there. */
export function returnedDefinitions(own: JsonObject, { version, exchangeTypes }: OldOverview): AdaptedDefinitions {
  const differences: Difference[] = []
  const gone = new Set<string>()
  const leaveOut = (kind: string, { vhost, name }: JsonObject, means: string): readonly JsonObject[] => {
    gone.add(keyOf(kind, vhost, name))
    differences.push({ kind, vhost: String(vhost), name: String(name), isLeftOut: true, means })
    return []
  }
  const queues = sectionOf(own, 'queues').flatMap((queue) => {
    if (queue['durable'] !== true && isStrictRelease(version))
      return leaveOut(
        'queue',
        queue,
        'RabbitMQ takes no transient queue that several clients may use: its messages stay here',
      )
    return [returnedQueue(queue, version, differences)]
  })
  const exchanges = sectionOf(own, 'exchanges').flatMap((exchange) => {
    if (exchangeTypes?.includes(String(exchange['type'])) !== false) return [exchange]
    return leaveOut(
      'exchange',
      exchange,
      `the type ${exchange['type']} is unknown there: enable its plugin, and turn back again`,
    )
  })
  const bindings = sectionOf(own, 'bindings').flatMap((binding) => {
    const { vhost, source, destination, destination_type: type } = binding
    if (!gone.has(keyOf('exchange', vhost, source)) && !gone.has(keyOf(type, vhost, destination))) return [binding]
    return leaveOut('binding', { ...binding, name: bindingName(binding) }, 'an end of it is left out')
  })
  for (const policy of sectionOf(own, 'policies'))
    leaveOut(
      'policy',
      policy,
      isRelease4(version) && definitionOf(policy)['ha-mode'] !== undefined ? NO_MIRRORS : STAYS,
    )
  for (const parameter of sectionOf(own, 'parameters')) {
    const { component, name } = parameter
    if (component !== SHOVEL || queueOfShovel(String(name)) === undefined)
      leaveOut('parameter', { ...parameter, name: `${component} ${name}` }, STAYS)
  }
  const same = Object.fromEntries(AS_THEY_ARE.map((section) => [section, sectionOf(own, section)]))
  return { document: { ...same, queues, exchanges, bindings }, differences }
}

function returnedQueue(queue: JsonObject, version: string, differences: Difference[]): JsonObject {
  const given = Object.entries(argumentsOf(queue))
  const refused = given.filter((entry) => isRefusedArgument(version, entry)).map(([key]) => key)
  if (refused.length > 0) {
    const means = `without ${refused.join(' and ')}, which RabbitMQ refuses: clients must not ask for it either`
    differences.push({
      kind: 'queue',
      vhost: String(queue['vhost']),
      name: String(queue['name']),
      isLeftOut: false,
      means,
    })
  }
  const kept = Object.fromEntries(given.filter(([key]) => !refused.includes(key)))
  // Without a type it would get the default of its vhost or node there.
  return { ...queue, arguments: isRelease4(version) ? { ...kept, 'x-queue-type': typeOf(queue) } : kept }
}
