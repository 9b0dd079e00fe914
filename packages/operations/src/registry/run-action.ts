/**
 * Validates the input of an action and runs it on the node that it declares.
 *
 * A query between nodes is `{ kind: <name>, ...input }`, with `uid` for a queue. The answer is the bare result, or
 * `{ actionError }`. A node fails a query that it does not know, and the caller sees that node as unavailable.
 */
import { fail, type NodeId, ok, type VhostName } from '@warren/kernel'
import type { Command, Json, MemberRecord, QueueRecord } from '@warren/model'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { siteRefusal } from '../node/site-refusal.ts'
import {
  type Action,
  type ActionContext,
  type ActionError,
  type AnyAction,
  actionErrorText,
  notSubmitted,
  type Outcome,
  type QueueAction,
  refusal,
  unavailable,
} from './action.ts'
import { QUEUE_UID } from './fields.ts'

/** Well below ctl's default timeout, so that one dead node does not cost a whole list. */
const PEER_TIMEOUT_MS = 10_000

const QUERY = z.object({ kind: z.string() })
const QUEUE_QUERY = z.object({ uid: QUEUE_UID })

export async function runAction<Schema extends z.ZodObject, Output>(
  place: ActionContext,
  action: Action<Schema, Output>,
  input: z.input<Schema>,
): Promise<Outcome<Output>> {
  const parsed = parseActionInput(action.input, input)
  if (!parsed.ok) return parsed
  return refusalBySite(place, action) ?? action.run(place, parsed.value)
}

export async function runOnQueue<Schema extends z.ZodObject, Output>(
  place: ActionContext,
  action: QueueAction<Schema, Output>,
  queue: QueueRecord,
  input: z.input<Schema>,
): Promise<Outcome<Output>> {
  const parsed = parseActionInput<Schema>(action.input, input)
  if (!parsed.ok) return parsed
  const refused = refusalBySite(place, action)
  if (refused !== undefined) return refused

  if (action.runsOn === 'thisNode') return action.run(place, parsed.value, queue)
  if (queue.leader === place.node.id) return action.run(place, parsed.value, queue.uid)
  return forward(place, queue.leader, { kind: action.name, uid: queue.uid, ...parsed.value })
}

export async function runOnNode<Schema extends z.ZodObject, Output>(
  place: Place,
  action: Action<Schema, Output, 'namedNode' | 'allNodes'>,
  node: NodeId,
  input: z.input<Schema>,
  timeoutMs: number = PEER_TIMEOUT_MS,
): Promise<Outcome<Output>> {
  const parsed = parseActionInput(action.input, input)
  if (!parsed.ok) return parsed
  if (node === place.node.id) return action.run(place, parsed.value)
  return forward(place, node, { kind: action.name, ...parsed.value }, timeoutMs)
}

export interface NodeAnswers<Output> {
  /** In the order of the members. */
  readonly answers: readonly { readonly member: MemberRecord; readonly value: Output }[]
  /** One for each node that refused or did not respond. */
  readonly warnings: readonly string[]
}

/** Runs the action on this node and on every other running member, in parallel. */
export async function runOnAllNodes<Schema extends z.ZodObject, Output>(
  place: Place,
  action: Action<Schema, Output, 'allNodes'>,
  input: z.input<Schema>,
  timeoutMs: number = PEER_TIMEOUT_MS,
): Promise<NodeAnswers<Output>> {
  const members = visibleMembers(place).filter(({ id, running }) => running || id === place.node.id)
  const outcomes = await Promise.all(
    members.map(async (member) => ({ member, outcome: await runOnNode(place, action, member.id, input, timeoutMs) })),
  )
  return {
    answers: outcomes.flatMap(({ member, outcome }) => (outcome.ok ? [{ member, value: outcome.value }] : [])),
    warnings: outcomes.flatMap(({ outcome }) => (outcome.ok ? [] : [actionErrorText(outcome.error)])),
  }
}

/** In the pause of a switchover the standby site may already have its final copy, so the change would be undone. */
function refusalBySite(
  { app }: Place,
  { changesMessages }: Pick<AnyAction, 'changesMessages'>,
): Outcome<never> | undefined {
  if (changesMessages === undefined) return undefined
  const text = siteRefusal({ metadata: app.metadata, isStandby: app.isStandby && changesMessages === true })
  return text === undefined ? undefined : notSubmitted(text)
}

async function forward<Output>(
  { app }: Place,
  node: NodeId,
  query: { readonly kind: string; readonly uid?: number },
  timeoutMs: number = PEER_TIMEOUT_MS,
): Promise<Outcome<Output>> {
  const answer = await app.askPeer(node, query, timeoutMs)
  if (!answer.ok) {
    return unavailable(`node ${app.metadata.member(node)?.name ?? node} did not answer: ${answer.error.text}`)
  }
  // The other node is an authenticated member, and has run the same action.
  const { value } = answer
  const isError = typeof value === 'object' && value !== null && 'actionError' in value
  return isError ? fail(value['actionError'] as ActionError) : ok(value as Output)
}

/** Runs an action that another node has forwarded. Rejects a query that is unknown, invalid or not for forwarding. */
export async function answerQuery(place: Place, actions: readonly AnyAction[], query: unknown): Promise<Json> {
  const { kind } = demand(QUERY, query)
  const action = actions.find(({ name }) => name === kind)
  if (action === undefined || action.runsOn === 'thisNode') throw new Error(`unknown query '${kind}'`)
  const input = demand(action.input, query)
  const outcome = await (action.runsOn === 'queueLeader'
    ? action.run(place, input, demand(QUEUE_QUERY, query).uid)
    : action.run(place, input))
  return (outcome.ok ? (outcome.value ?? null) : { actionError: outcome.error }) as Json
}

export function parseActionInput<Schema extends z.ZodObject>(
  schema: Schema,
  input: unknown,
): Outcome<z.output<Schema>> {
  const parsed = schema.safeParse(input)
  if (parsed.success) return ok(parsed.data)
  const [issue] = parsed.error.issues
  return refusal('invalid', `invalid field "${issue?.path.join('.')}": ${issue?.message}`)
}

function demand<Schema extends z.ZodObject>(schema: Schema, query: unknown): z.output<Schema> {
  const parsed = parseActionInput(schema, query)
  if (parsed.ok) return parsed.value
  throw new Error(actionErrorText(parsed.error))
}

/** Proposes several changes of the metadata. Stops at the first refusal; the earlier changes stay applied. */
export async function proposeAll({ app }: Place, commands: readonly Command[]): Promise<Outcome<void>> {
  for (const command of commands) {
    const outcome = await app.propose(command)
    if (!outcome.ok) return outcome
  }
  return ok(undefined)
}

/** Refuses a vhost that does not exist. */
export function knownVhosts({ app }: Place, vhosts: readonly VhostName[]): Outcome<readonly VhostName[]> {
  const vhost = vhosts.find((name) => app.metadata.vhost(name) === undefined)
  return vhost === undefined ? ok(vhosts) : fail({ kind: 'noSuchVhost', vhost })
}

/** The members of the primary site, and this node if it is a standby. Only the standby status lists both sites. */
export function visibleMembers({ app, node }: Place): readonly MemberRecord[] {
  return [...app.metadata.allMembers()].filter(({ id, isStandby }) => !isStandby || id === node.id)
}

/**
 * The running members of the primary site. Nobody is left to declare the nodes of a lost site down, so a standby node
 * omits those that it cannot reach.
 */
export function runningMembers({ app }: Pick<Place, 'app'>): readonly MemberRecord[] {
  const running = [...app.metadata.members()].filter((member) => member.running)
  if (!app.isStandby) return running

  const { reaches } = app.view()
  return running.filter(({ name }) => reaches.includes(name))
}

export function memberNamed(place: Place, name: string): MemberRecord | undefined {
  return visibleMembers(place).find((member) => member.name === name)
}

/** Undefined unless that node can run an action now. */
export function runningNodeNamed(place: Place, name: string): NodeId | undefined {
  if (name === place.node.name) return place.node.id
  const member = memberNamed(place, name)
  return member?.running === true ? member.id : undefined
}

export function membersOf({ app }: Pick<Place, 'app'>): ReadonlyMap<NodeId, MemberRecord> {
  return new Map([...app.metadata.members()].map((member) => [member.id, member]))
}
