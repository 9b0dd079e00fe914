/** Checks a user's permission and names the deciding pattern, and lists the objects that a pattern matches. */

import { type ExchangeName, fail, ok, type VhostName } from '@warren/kernel'
import { compilePattern, isScheduleName, type Metadata, servedResource } from '@warren/model'
import { z } from 'zod'
import { defineAction, type Outcome, refusal } from '../registry/action.ts'
import { USER, VHOST } from '../registry/fields.ts'

const QUESTION = z.object({
  user: USER,
  vhost: VHOST,
  action: z.enum(['configure', 'write', 'read']),
  /** A queue or an exchange. */
  object: z.string(),
  /** With a routing key, topic permissions are checked too. */
  routingKey: z.string().optional(),
})

export type PermissionAnswer = {
  readonly allowed: boolean
  readonly by: {
    readonly kind: 'no_user' | 'no_vhost' | 'no_permission' | 'permission' | 'topic_permission'
    /** The deciding pattern; null if there is none. */
    readonly pattern: string | null
  }
}

export const checkPermission = defineAction({
  name: 'checkPermission',
  summary: 'Check whether a user has a permission',
  input: QUESTION,
  permission: { tag: 'management', user: ({ user }) => user },
  runsOn: 'thisNode',
  run: ({ app }, question) => ok(decide(app.metadata, question)),
  commands: [
    {
      name: 'permission_check',
      section: 'Access Control',
      summary: 'Checks whether a user has a permission on a queue or exchange, and shows the pattern that decides',
      usage: '[--vhost <vhost>] <username> <configure | write | read> <object> [--routing-key <key>]',
      arguments: [
        { name: 'username', text: 'name of the user', field: 'user' },
        { name: 'action', text: 'configure, write or read' },
        { name: 'object', text: 'a queue or an exchange' },
      ],
      options: [{ flags: '--routing-key <key>', text: 'routing key, for topic permissions' }],
      banner: 'Checking whether user "<username>" may <action> "<object>" in vhost "{vhost}" ...',
      output: { kind: 'json' },
      refusesEmpty: 'username',
      catchesUp: true,
    },
  ],
})

function decide(metadata: Metadata, question: z.output<typeof QUESTION>): PermissionAnswer {
  const { user, vhost, action, routingKey } = question
  const object = question.object === 'amq.default' ? '' : question.object
  const exchange = object as ExchangeName // Only looked up.
  const refused = (kind: PermissionAnswer['by']['kind'], pattern: string | null = null): PermissionAnswer => ({
    allowed: false,
    by: { kind, pattern },
  })
  if (metadata.user(user) === undefined) return refused('no_user')
  if (metadata.vhost(vhost) === undefined) return refused('no_vhost')
  const permission = metadata.permission(user, vhost)
  if (permission === undefined) return refused('no_permission')
  if (isScheduleName(object) && !metadata.user(user)?.tags.includes('administrator')) return refused('no_permission')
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

/** For queues and for exchanges each. */
const NAMES_MAX = 100
/** Matching one name can take a few microseconds. */
const COMPARED_MAX = 20_000

export const previewPermission = defineAction({
  name: 'previewPermission',
  summary: 'List the objects that a permission pattern matches',
  input: z.object({ vhost: VHOST, pattern: z.string() }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run: ({ app }, { vhost, pattern }) => matchedObjects(app.metadata, vhost, pattern),
  commands: [
    {
      name: 'permission_preview',
      section: 'Access Control',
      summary: 'Lists the existing queues and exchanges that a permission pattern matches',
      arguments: [{ name: 'pattern', text: 'regular expression for names' }],
      banner: 'Listing objects that match "<pattern>" in vhost "{vhost}" ...',
      output: { kind: 'list', preset: 'kind name' },
      catchesUp: true,
    },
  ],
})

function matchedObjects(metadata: Metadata, vhost: VhostName, pattern: string): Outcome<MatchedObjects> {
  if (metadata.vhost(vhost) === undefined) return fail({ kind: 'noSuchVhost', vhost })
  const compiled = compilePattern(pattern)
  if (!compiled.ok) return refusal('invalid', compiled.error.reason)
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
