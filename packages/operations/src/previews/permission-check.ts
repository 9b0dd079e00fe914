/** Whether a user may do something, and by which line; and what patterns would let a user do. */
import { type ExchangeName, fail, ok, type Result, type UserName, type VhostName } from '@warren/kernel'
import { type Access, compilePattern, type Metadata, servedResource } from '@warren/model'

export interface PermissionQuestion {
  readonly user: string
  readonly vhost: string
  readonly action: Access
  /** A queue or an exchange; empty for the default exchange. */
  readonly object: string
  /** To publish with, or to bind: topic permissions are looked at, too. */
  readonly routingKey: string | undefined
}

export type PermissionAnswer = {
  readonly allowed: boolean
  readonly by: {
    readonly kind: 'no_user' | 'no_vhost' | 'no_permission' | 'permission' | 'topic_permission'
    /** The one that decides; null where there is none. */
    readonly pattern: string | null
  }
}

export function checkPermission(metadata: Metadata, question: PermissionQuestion): PermissionAnswer {
  const { action, object, routingKey } = question
  const [user, vhost, exchange] = [question.user as UserName, question.vhost as VhostName, object as ExchangeName] // Looked up only.
  const refused = (kind: PermissionAnswer['by']['kind'], pattern: string | null = null): PermissionAnswer => ({
    allowed: false,
    by: { kind, pattern },
  })
  if (metadata.user(user) === undefined) return refused('no_user')
  if (metadata.vhost(vhost) === undefined) return refused('no_vhost')
  const permission = metadata.permission(user, vhost)
  if (permission === undefined) return refused('no_permission')
  if (!metadata.access.mayAccess(user, vhost, action, servedResource(object)?.name ?? object))
    return refused('permission', permission[action])
  const isTopic = metadata.exchange(vhost, exchange)?.type === 'topic' && action !== 'configure'
  const topic = [...metadata.topicPermissions()].find(
    (one) => one.user === user && one.vhost === vhost && one.exchange === exchange,
  )
  if (!isTopic || topic === undefined || routingKey === undefined)
    return { allowed: true, by: { kind: 'permission', pattern: permission[action] } }
  const allowed = metadata.access.mayAccessTopic(user, vhost, exchange, action, routingKey)
  return { allowed, by: { kind: 'topic_permission', pattern: topic[action] } }
}

export type MatchedObjects = {
  readonly queues: readonly string[]
  readonly exchanges: readonly string[]
  readonly total: number
}

/** Of each sort. */
const NAMES_MAX = 100
/** A pattern may take some µs a name. */
const COMPARED_MAX = 20_000

/** Fails with what is wrong with the pattern. */
export function matchedObjects(metadata: Metadata, vhost: VhostName, pattern: string): Result<MatchedObjects, string> {
  const compiled = compilePattern(pattern)
  if (!compiled.ok) return fail(compiled.error.reason)
  const matching = (names: Iterable<{ readonly name: string }>): string[] => {
    const found: string[] = []
    let left = COMPARED_MAX
    for (const { name } of names) {
      if (left === 0) break
      left -= 1
      if (compiled.value.matches(servedResource(name)?.name ?? (name || 'amq.default'))) found.push(name)
    }
    return found.sort()
  }
  const [queues, exchanges] = [matching(metadata.queues(vhost)), matching(metadata.exchanges(vhost))]
  return ok({
    queues: queues.slice(0, NAMES_MAX),
    exchanges: exchanges.slice(0, NAMES_MAX),
    total: queues.length + exchanges.length,
  })
}
