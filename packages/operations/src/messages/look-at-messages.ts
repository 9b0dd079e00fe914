/** Looks at messages of any queue from any node. They stay as they are: nothing is taken, marked, counted or delayed. */
import type { Unavailable } from '@warren/cluster'
import { fail, ok, type QueueUid, type Result } from '@warren/kernel'
import { isDelayQueue, type Json, type QueueRecord } from '@warren/model'
import { PEER_TIMEOUT_MS, type Place } from '../lists/gather.ts'
import type { AppControl } from '../node/node-control.ts'
import { ledBodyPart, ledMessages } from './led-messages.ts'
import type { BodyPart, BodyQuery, HoldersQuery, MessagesPage, MessagesQuery } from './message-query.ts'
import type { MessageHolder, MessageView } from './message-view.ts'

/** Messages in one answer. */
export const MESSAGES_MAX = 500
/** Octets of a body in one answer between nodes. */
const BODY_PART_BYTES = 1024 ** 2
const NOTHING: MessagesPage = { items: [], next: null, scanned: 0, end: true }

export async function lookAtMessages(
  place: Place,
  record: QueueRecord,
  query: Omit<MessagesQuery, 'kind' | 'uid'>,
): Promise<Result<MessagesPage, Unavailable>> {
  const asked = { ...query, kind: 'messages', uid: record.uid } as const
  const answer = await askLeader(place, record, asked, (app) => answerMessages(app, asked))
  if (!answer.ok) return answer
  const found = answer.value as MessagesPage // The leader's own answerMessages.
  const page = isDelayQueue(record.name) ? { ...found, items: found.items.map(asScheduled) } : found
  const unacked = page.items.filter(({ state }) => state === 'unacked').map(({ index }) => index)
  if (unacked.length === 0) return ok(page)
  const holders = await holdersOf(place, { kind: 'holders', uid: record.uid, indexes: unacked })
  return ok({ ...page, items: page.items.map((item) => ({ ...item, held_by: holders.get(item.index) ?? null })) })
}

/** A delayed-message exchange stores the due time of a message as its expiry time in the internal queue. */
function asScheduled(item: MessageView): MessageView {
  return item.state === 'ready' ? { ...item, state: 'scheduled', due: item.expires } : item
}

/** Undefined when it is not there any more. */
export async function lookAtMessage(
  place: Place,
  record: QueueRecord,
  query: Pick<MessagesQuery, 'bytesMax' | 'isBase64'> & { readonly index: number },
): Promise<Result<MessageView | undefined, Unavailable>> {
  const { index, bytesMax, isBase64 } = query
  const page = await lookAtMessages(place, record, { from: index, isBackwards: false, count: 1, bytesMax, isBase64 })
  return page.ok ? ok(page.value.items.find((item) => item.index === index)) : page
}

/** Undefined when it is not there any more. */
export async function messageBodyPart(
  place: Place,
  record: QueueRecord,
  { index, from }: { readonly index: number; readonly from: number },
): Promise<Result<{ readonly bodyBytes: number; readonly part: Buffer } | undefined, Unavailable>> {
  const query = { kind: 'messageBody', uid: record.uid, index, from, bytesMax: BODY_PART_BYTES } as const
  const answer = await askLeader(place, record, query, (app) => answerBody(app, query))
  if (!answer.ok) return answer
  const found = answer.value as BodyPart | null // The leader's own answerBody.
  return ok(found === null ? undefined : { bodyBytes: found.bodyBytes, part: Buffer.from(found.base64, 'base64') })
}

export function answerMessages(app: AppControl, query: MessagesQuery): Promise<MessagesPage> {
  const look = app.messages(query.uid as QueueUid) // Looked up only.
  return look === undefined ? Promise.resolve(NOTHING) : ledMessages(look, query)
}

export async function answerBody(app: AppControl, query: BodyQuery): Promise<BodyPart | null> {
  const look = app.messages(query.uid as QueueUid) // Looked up only.
  return look === undefined ? null : ((await ledBodyPart(look, query)) ?? null)
}

/** By index; in the order of the deliveries. */
export function answerHolders(app: AppControl, { uid, indexes }: HoldersQuery): readonly [number, MessageHolder][] {
  const wanted = new Set(indexes)
  const found: [number, MessageHolder][] = []
  app.tellHeld(uid as QueueUid, ({ index, channelName, consumerTag, user, heldMs }) => {
    if (wanted.has(index))
      found.push([index, { channel: channelName, consumer_tag: consumerTag, user, held_ms: Math.round(heldMs) }])
  })
  return found
}

/** The clients are on any node. One that does not answer leaves its part out. */
async function holdersOf({ node, app }: Place, query: HoldersQuery): Promise<ReadonlyMap<number, MessageHolder>> {
  const running = [...app.metadata.members()].filter((member) => member.running)
  const answers = await Promise.all(
    running.map(async ({ id }) => {
      if (id === node.id) return answerHolders(app, query)
      const answer = await app.askPeer(id, query, PEER_TIMEOUT_MS)
      return answer.ok ? (answer.value as unknown as readonly [number, MessageHolder][]) : [] // Its own answerHolders.
    }),
  )
  return new Map(answers.flat())
}

async function askLeader(
  { node, app }: Place,
  { leader }: QueueRecord,
  query: MessagesQuery | BodyQuery,
  answerHere: (app: AppControl) => Promise<Json>,
): Promise<Result<Json, Unavailable>> {
  if (leader === node.id) return ok(await answerHere(app))
  const answer = await app.askPeer(leader, query, PEER_TIMEOUT_MS)
  if (answer.ok) return answer
  const name = app.metadata.member(leader)?.name ?? leader
  return fail({ kind: 'unavailable', text: `node ${name} did not answer: ${answer.error.text}` })
}
