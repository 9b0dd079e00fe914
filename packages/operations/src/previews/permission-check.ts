/** Checks a user's permission and names the deciding pattern, and lists the objects that a pattern matches. */

import { type ExchangeName, fail, ok, type VhostName } from '@warren/kernel'
import {
  type Access,
  compilePattern,
  isScheduleName,
  type Metadata,
  NAME_BYTES_MAX,
  servedResource,
} from '@warren/model'
import { z } from 'zod'
import { actionErrorText, defineAction, type Outcome, refusal } from '../registry/action.ts'
import type { CommandRows } from '../registry/entry-points.ts'
import { exchangeName, USER, VHOST } from '../registry/fields.ts'

const ACCESSES = ['configure', 'write', 'read'] as const
const QUESTION = z.object({
  user: USER,
  vhost: VHOST,
  action: z.enum(ACCESSES),
  /** A queue or an exchange. */
  object: z.string(),
  /** With a routing key, topic permissions are checked too. */
  routingKey: z.string().optional(),
})

/** Matching a permission takes time in proportion to the name, and no name or routing key is longer. */
const NAME = z.string().max(NAME_BYTES_MAX)
const QUESTION_BODY = z.strictObject({
  vhost: z.string(),
  action: z.enum(ACCESSES),
  object: NAME,
  user: z.string().optional(),
  routing_key: NAME.nullish(),
})

export type PermissionAnswer = {
  readonly allowed: boolean
  readonly by: {
    readonly kind: 'no_user' | 'no_vhost' | 'no_permission' | 'permission' | 'topic_permission'
    /** The deciding pattern; null if there is none. */
    readonly pattern: string | null
  }
  /**
   * Whether the user can publish to a queue of this name, which takes write permission on `amq.default`. Present only
   * for `write`, if it differs from `allowed`.
   */
  readonly publish_allowed?: boolean
}

export const checkPermission = defineAction({
  name: 'checkPermission',
  summary: 'Check whether a user has a permission',
  input: QUESTION,
  destroys: false,
  permission: { tag: 'management', user: ({ user }) => user },
  run: ({ app }, question) => ok(withPublishing(app.metadata, question, decide(app.metadata, question))),
  route: {
    at: 'POST /permission-check',
    section: 'Previews',
    body: {
      schema: QUESTION_BODY,
      toInput: ({ user, routing_key: key, ...question }: z.output<typeof QUESTION_BODY>, caller) =>
        ok({ ...question, user: user ?? caller, routingKey: key ?? undefined }),
    },
    responds: 'json',
  },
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
      errors: { invalid: 'the action must be configure, write or read' },
    },
  ],
})

/** Write permission on a queue only allows binding it, although most people who ask mean publishing. */
function withPublishing(
  metadata: Metadata,
  question: z.output<typeof QUESTION>,
  answer: PermissionAnswer,
): PermissionAnswer {
  const { vhost, action, object } = question
  const isExchange = metadata.exchange(vhost, exchangeName(object)) !== undefined
  if (action !== 'write' || isExchange || answer.by.kind !== 'permission') return answer
  const { allowed } = decide(metadata, { ...question, object: 'amq.default' })
  return allowed === answer.allowed ? answer : { ...answer, publish_allowed: allowed }
}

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
  destroys: false,
  permission: { tag: 'administrator' },
  run: ({ app }, { vhost, pattern }) => matchedObjects(app.metadata, vhost, pattern),
  commands: [
    {
      name: 'permission_preview',
      section: 'Access Control',
      summary: 'Lists the existing queues and exchanges that a permission pattern matches',
      arguments: [{ name: 'pattern', text: 'regular expression for names' }],
      banner: 'Listing objects that match "<pattern>" in vhost "{vhost}" ...',
      output: { kind: 'list', preset: 'kind name', rows: matchRows },
      catchesUp: true,
    },
  ],
})

function matchRows({ queues, exchanges, total }: MatchedObjects): CommandRows {
  const rows = [
    ...queues.map((name) => ({ kind: 'queue', name })),
    ...exchanges.map((name) => ({ kind: 'exchange', name })),
  ]
  return { rows, warnings: rows.length === total ? [] : [`${rows.length} of ${total} are shown`] }
}

const PATTERN = z.string().optional()

export const previewPermissions = defineAction({
  name: 'previewPermissions',
  summary: 'List the objects that permission patterns match',
  input: z.object({ vhost: VHOST, configure: PATTERN, write: PATTERN, read: PATTERN }),
  destroys: false,
  permission: { tag: 'administrator' },
  run({ app }, { vhost, ...patterns }): Outcome<Partial<Record<Access, MatchedObjects>>> {
    if (app.metadata.vhost(vhost) === undefined) return refusal('missing', 'vhost_not_found')
    const matched: Partial<Record<Access, MatchedObjects>> = {}
    for (const access of ACCESSES) {
      const pattern = patterns[access]
      const found = pattern === undefined ? undefined : matchedObjects(app.metadata, vhost, pattern)
      if (found?.ok === false) return refusal('invalid', `${access}: ${actionErrorText(found.error)}`)
      if (found !== undefined) matched[access] = found.value
    }
    return ok(matched)
  },
  route: { at: 'POST /permission-preview', section: 'Previews', responds: 'json' },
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
