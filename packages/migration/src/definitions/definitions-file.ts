/** Reads an exported definitions file of RabbitMQ 3.8 to 4.x in place of a running broker. It has no message counts. */
import { compilePolicyPattern, type Json } from '@warren/model'
import { isJsonObject, type JsonObject, SECTIONS, sectionOf } from '@warren/operations'
import type { RabbitmqQueue, SourceState } from '../rabbitmq/rabbitmq-api.ts'

/** The sections whose objects belong to a vhost. The export of a single vhost omits that field. */
const IN_VHOST = ['permissions', 'topic_permissions', 'parameters', 'policies', 'queues', 'exchanges', 'bindings']

/** Returns undefined if the file has no definitions. `vhost` applies to a file that names none. */
export function stateOfFile(file: JsonObject, vhost: string): SourceState | undefined {
  if (!SECTIONS.some((section) => Array.isArray(file[section]))) return undefined
  const definitions = withVhost(file, vhost)
  const version = file['rabbitmq_version'] ?? file['rabbit_version']
  const clusterName = sectionOf(file, 'global_parameters').find(({ name }) => name === 'cluster_name')?.['value']
  return {
    from: 'a file',
    version: text(version, 'of some release'),
    clusterName: text(file['original_cluster_name'] ?? clusterName, ''),
    definitions,
    queues: queuesOf(definitions),
  }
}

function withVhost(file: JsonObject, vhost: string): JsonObject {
  const orphans = IN_VHOST.some((section) => sectionOf(file, section).some((item) => item['vhost'] === undefined))
  if (!orphans) return file
  const name = text(file['original_vhost_name'], vhost)
  const own = IN_VHOST.map((section) => [section, sectionOf(file, section).map((item) => ({ vhost: name, ...item }))])
  const { metadata = {} } = file
  const isNamed = sectionOf(file, 'vhosts').some((one) => one['name'] === name)
  const vhosts = isNamed ? sectionOf(file, 'vhosts') : [...sectionOf(file, 'vhosts'), { name, metadata }]
  return { ...file, ...Object.fromEntries(own), vhosts }
}

function queuesOf(definitions: JsonObject): readonly RabbitmqQueue[] {
  const policies = sectionOf(definitions, 'policies').flatMap((policy) => {
    const { vhost, priority, definition } = policy
    const pattern = compilePolicyPattern(text(policy['pattern'], ''))
    const isForQueues = !['exchanges', 'quorum_queues', 'streams'].includes(String(policy['apply-to']))
    const isMirroring = isJsonObject(definition) && definition['ha-mode'] !== undefined
    return pattern.ok && isForQueues
      ? [{ vhost, priority: Number(priority ?? 0), pattern: pattern.value, isMirroring }]
      : []
  })
  policies.sort((one, other) => other.priority - one.priority)
  return sectionOf(definitions, 'queues').map((queue) => {
    const [vhost, name] = [text(queue['vhost'], '/'), text(queue['name'], '')]
    const policy = policies.find((one) => one.vhost === vhost && one.pattern.matches(name))
    const type = typeOf(queue)
    const isMirrored = type === 'classic' && policy?.isMirroring === true
    return { vhost, name, type, isMirrored, isCounted: false, messages: 0, messageBytes: 0, published: 0 }
  })
}

/** RabbitMQ 4 exports the type as a field of its own, not as an argument. */
export function typeOf(queue: JsonObject): string {
  return text(argumentsOf(queue)['x-queue-type'], text(queue['type'], 'classic'))
}

export function argumentsOf({ arguments: given }: JsonObject): JsonObject {
  return isJsonObject(given) ? given : {}
}

function text(value: Json | undefined, otherwise: string): string {
  return typeof value === 'string' && value !== '' ? value : otherwise
}
