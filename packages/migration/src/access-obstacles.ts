/** Permissions that a migration needs and its users lack, on RabbitMQ and on Warren. */
import { mayAccess, type Principal } from '@warren/broker'
import { grouped, type QueueName, type VhostName } from '@warren/kernel'
import { type Access, compilePattern, type Metadata } from '@warren/model'
import type { JsonObject } from '@warren/operations'
import { migrationExchange, type NamedQueue } from './state/migration-exchanges.ts'

type MayAccess = (access: Access, kind: 'queue' | 'exchange', name: string) => boolean

/** The shovels log in to RabbitMQ as `user`. */
export function rabbitmqAccessObstacles(
  permissions: readonly JsonObject[],
  user: string,
  moved: readonly NamedQueue[],
): readonly string[] {
  return [...grouped(moved, ({ vhost }) => vhost)].flatMap(([vhost, queues]) => {
    const granted = permissions.find((one) => one['user'] === user && one['vhost'] === vhost)
    const patternOf = (access: Access): ReturnType<typeof compilePattern> =>
      compilePattern(String(granted?.[access] || '^$'))
    const patterns = { configure: patternOf('configure'), write: patternOf('write'), read: patternOf('read') }
    const lacking = lackingAccess(queues, (access, _kind, name) => {
      const pattern = patterns[access]
      return pattern.ok && pattern.value.matches(name)
    })
    return lacking === undefined ? [] : [obstacle(user, lacking, vhost, 'RabbitMQ', 'rabbitmqctl')]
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
): readonly string[] {
  return [...grouped(moved, ({ vhost }) => vhost as VhostName)].flatMap(([vhost, queues]) => {
    if (metadata.vhost(vhost) === undefined) return []
    const may: MayAccess = (access, kind, name) => mayAccess(metadata, user, { vhost, kind, name }, access)
    const isNew = (name: string): boolean => metadata.queue(vhost, name as QueueName) === undefined
    const undeclarable = queues.find(({ name }) => isNew(name) && !may('configure', 'queue', name))
    const unbindable = queues.find(({ name }) => !may('write', 'queue', name))
    const lacking =
      lackingAccess(queues, may) ??
      (undeclarable && `configure queue "${undeclarable.name}"`) ??
      (unbindable && `bind queue "${unbindable.name}"`)
    return lacking === undefined ? [] : [obstacle(user.name, lacking, vhost, 'Warren', 'ctl')]
  })
}

/** A shovel reads its queue on one broker and writes to the exchange that leads to it on the other. */
function lackingAccess(queues: readonly NamedQueue[], may: MayAccess): string | undefined {
  const unreadable = queues.find(({ name }) => !may('read', 'queue', name))
  if (unreadable !== undefined) return `read queue "${unreadable.name}"`
  const unwritable = queues
    .map(({ name }) => migrationExchange(name) ?? 'amq.default')
    .find((name) => !may('write', 'exchange', name))
  return unwritable && `write to exchange "${unwritable}"`
}

function obstacle(user: string, action: string, vhost: string, broker: string, program: string): string {
  const command = `${program} set_permissions -p ${shellWord(vhost)} ${shellWord(user)} '.*' '.*' '.*'`
  return `user "${user}" may not ${action} in vhost "${vhost}" on ${broker}: ${command}`
}

export function shellWord(text: string): string {
  return /^[\w/.@-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
