/**
 * Declares a request between nodes once, for the node that asks and the node that answers. Requests travel over the
 * control lanes, so their payloads must be small. The name and both encodings are inter-node formats.
 */

import { errorMessage, fail, type NodeId, ok, type Result } from '@warren/kernel'
import type { Question as ControlQuestion } from '../interfaces/control.ts'
import type { MetadataAccess, RequestError } from '../interfaces/metadata-access.ts'

export interface PayloadCodec<Value> {
  encode(value: Value): Uint8Array
  /** The sender is authenticated, but may run another version. */
  decode(payload: Uint8Array): Result<Value, string>
}

export interface RequestType<Question, Answer> {
  readonly name: string
  readonly question: PayloadCodec<Question>
  readonly answer: PayloadCodec<Answer>
  readonly timeoutMs: number
}

const NO_BYTES = new Uint8Array(0)

/** For a question or an answer without content. Any payload is accepted. */
export const NO_PAYLOAD: PayloadCodec<undefined> = { encode: () => NO_BYTES, decode: () => ok(undefined) }

/** For a format of the caller's own. A decoded buffer is a copy. */
export const BYTES_PAYLOAD: PayloadCodec<Buffer> = {
  encode: (bytes) => bytes,
  decode: (payload) => ok(Buffer.from(payload)),
}

export function encodeJson(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value))
}

/** Any JSON value for which `fits` is true. */
export function jsonPayload<Value>(fits: (value: unknown) => boolean): PayloadCodec<Value> {
  const decode = (payload: Uint8Array): Result<Value, string> => {
    try {
      const value: unknown = JSON.parse(Buffer.from(payload).toString())
      return fits(value) ? ok(value as Value) : fail('not a message of this kind')
    } catch (error) {
      return fail(errorMessage(error))
    }
  }
  return { encode: encodeJson, decode }
}

/** A JSON object whose fields `fits` accepts. */
export function jsonObject<Value>(
  fits: (value: Partial<Record<keyof Value, unknown>>) => boolean,
): PayloadCodec<Value> {
  return jsonPayload((value) => typeof value === 'object' && value !== null && fits(value))
}

/** Calls `done` once, never inside this call. After an error, the question may or may not have had its effect. */
export function askPeer<Question, Answer>(
  requests: Pick<MetadataAccess, 'request'>,
  node: NodeId,
  type: RequestType<Question, Answer>,
  question: NoInfer<Question>,
  done: (answer: Result<Answer, RequestError>) => void,
): void {
  const answered = (response: Result<Uint8Array, RequestError>): void => {
    done(response.ok ? decodeAnswer(type, response.value) : response)
  }
  requests.request(node, type.name, type.question.encode(question), answered, type.timeoutMs)
}

/** For `ControlLanes.ask`, which reaches a node that does not count the sender as a member. */
export function nonMemberQuestion<Question, Answer>(
  type: RequestType<Question, Answer>,
  question: NoInfer<Question>,
): ControlQuestion {
  return { name: type.name, payload: type.question.encode(question), timeoutMs: type.timeoutMs }
}

/** Registers this node's answer. A malformed question is refused without calling `handler`. */
export function answerPeers<Question, Answer>(
  requests: Pick<MetadataAccess, 'handle'>,
  type: RequestType<Question, Answer>,
  handler: (question: Question, respond: (answer: Result<Answer, string>) => void, from: NodeId) => void,
): void {
  requests.handle(type.name, (from, payload, respond) => {
    const question = type.question.decode(payload)
    if (!question.ok) respond(question)
    else handler(question.value, (answer) => respond(answer.ok ? ok(type.answer.encode(answer.value)) : answer), from)
  })
}

function decodeAnswer<Answer>(
  type: { readonly answer: PayloadCodec<Answer> },
  payload: Uint8Array,
): Result<Answer, RequestError> {
  const answer = type.answer.decode(payload)
  return answer.ok ? answer : fail({ kind: 'refused', text: answer.error })
}
