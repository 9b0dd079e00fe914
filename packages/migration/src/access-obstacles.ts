/** The permissions that a migration lacks on either broker, each with the command that grants it. */
import { mayAccess, type Principal, whenSettled } from '@warren/auth'
import type { QueueName, VhostName } from '@warren/kernel'
import { type Access, compilePattern, type Metadata } from '@warren/model'
import { type JsonObject, sectionOf } from '@warren/operations'
import { migrationExchange, type NamedQueue } from './state/migration-exchanges.ts'

type MayAccess = (access: Access, kind: 'queue' | 'exchange', name: string) => boolean

/** The shovels log in to RabbitMQ as `user`. `returned` has the definitions that RabbitMQ still lacks. */
export function rabbitmqAccessObstacles(
  definitions: JsonObject,
  returned: JsonObject,
  user: string,
  moved: readonly NamedQueue[],
): readonly string[] {
  const permissions = [...sectionOf(definitions, 'permissions'), ...sectionOf(returned, 'permissions')]
  const newVhosts = new Set(sectionOf(returned, 'vhosts').map(({ name }) => name))
  return [...Map.groupBy(moved, ({ vhost }) => vhost)].flatMap(([vhost, queues]) => {
    const granted = permissions.find((one) => one['user'] === user && one['vhost'] === vhost)
    const patternOf = (access: Access): ReturnType<typeof compilePattern> =>
      compilePattern(String(granted?.[access] || '^$'))
    const patterns = { configure: patternOf('configure'), write: patternOf('write'), read: patternOf('read') }
    const lacking = lackingAccess(queues, (access, _kind, name) => {
      const pattern = patterns[access]
      return pattern.ok && pattern.value.matches(name)
    })
    const creation = newVhosts.has(vhost) ? `rabbitmqctl add_vhost ${shellWord(vhost)} && ` : ''
    return lacking === undefined ? [] : [obstacle(user, lacking, vhost, 'RabbitMQ', `${creation}rabbitmqctl`)]
  })
}

/**
 * On Warren the shovels are not subject to permissions, so the HTTP user who starts them must be allowed to do the same
 * over AMQP. A vhost that the migration creates holds nothing to protect yet.
 */
export function warrenAccessObstacles(
  metadata: Metadata,
  user: Principal,
  moved: readonly NamedQueue[],
): Promise<readonly string[]> {
  // A backend's cache may be smaller than the number of questions.
  const allowed = new Set<string>()
  const mayIn =
    (vhost: VhostName): MayAccess =>
    (access, kind, name) => {
      const key = JSON.stringify([vhost, access, kind, name])
      if (!allowed.has(key) && mayAccess(metadata, user, { vhost, kind, name }, access)) allowed.add(key)
      return allowed.has(key)
    }
  const check = () => {
    const obstacles = obstaclesOnWarren(metadata, user.name, moved, mayIn)
    return { ok: obstacles.length === 0, obstacles }
  }
  return new Promise((resolve) => whenSettled(user, check, ({ obstacles }) => resolve(obstacles)))
}

/** No search ends early, so that an authentication backend is asked all questions in one round. */
function obstaclesOnWarren(
  metadata: Metadata,
  user: string,
  moved: readonly NamedQueue[],
  mayIn: (vhost: VhostName) => MayAccess,
): readonly string[] {
  return [...Map.groupBy(moved, ({ vhost }) => vhost as VhostName)].flatMap(([vhost, queues]) => {
    if (metadata.vhost(vhost) === undefined) return []
    const may = mayIn(vhost)
    const isNew = (name: string): boolean => metadata.queue(vhost, name as QueueName) === undefined
    const [undeclarable] = queues.filter(({ name }) => isNew(name) && !may('configure', 'queue', name))
    const [unbindable] = queues.filter(({ name }) => !may('write', 'queue', name))
    const lacking =
      lackingAccess(queues, may) ??
      (undeclarable && `configure queue "${undeclarable.name}"`) ??
      (unbindable && `bind queue "${unbindable.name}"`)
    return lacking === undefined ? [] : [obstacle(user, lacking, vhost, 'Warren', 'ctl')]
  })
}

/** A shovel reads its queue on one broker and writes to the exchange that leads to it on the other. */
function lackingAccess(queues: readonly NamedQueue[], may: MayAccess): string | undefined {
  const [unreadable] = queues.filter(({ name }) => !may('read', 'queue', name))
  if (unreadable !== undefined) return `read queue "${unreadable.name}"`
  const [unwritable] = queues
    .map(({ name }) => migrationExchange(name) ?? 'amq.default')
    .filter((name) => !may('write', 'exchange', name))
  return unwritable && `write to exchange "${unwritable}"`
}

function obstacle(user: string, action: string, vhost: string, broker: string, program: string): string {
  const command = `${program} set_permissions -p ${shellWord(vhost)} ${shellWord(user)} '.*' '.*' '.*'`
  return `user "${user}" may not ${action} in vhost "${vhost}" on ${broker}: ${command}`
}

export function shellWord(text: string): string {
  return /^[\w/.@-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
