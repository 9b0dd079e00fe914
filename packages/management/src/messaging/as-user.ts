/** Runs work in a session of the request's user, and words its errors as RabbitMQ's HTTP API does. */
import { ReplyCode } from '@warren/codec'
import type { SessionChannel } from '@warren/session'
import type { Call } from '../endpoint/call.ts'
import { badRequest, type HttpError, missing, notAuthorised, unavailable } from '../http/http-error.ts'
import { BrokerRefusal, HttpSession, type RequestFields } from './http-session.ts'

/** `refuse` turns the broker's error into the response. */
export async function asUser<Value>(
  call: Call,
  work: (session: HttpSession) => Promise<Value>,
  refuse: (refusal: BrokerRefusal) => HttpError = definitionRefused,
): Promise<Value> {
  let session: HttpSession | undefined
  try {
    session = await openSession(call)
    return await work(session)
  } catch (error) {
    if (!(error instanceof BrokerRefusal)) throw error
    throw error.code === ReplyCode.connectionForced ? unavailable(error.message) : refuse(error)
  } finally {
    session?.close()
  }
}

/** Makes a single request, as `HttpSession.request` does. */
export async function requestAsUser(
  call: Call,
  names: RequestFields,
  run: (channel: SessionChannel, done: () => void) => void,
): Promise<void> {
  await asUser(call, (session) => session.request(names, run))
}

/** For a session that outlives the request. The caller closes it. */
export function openSession({ app, caller: { user, peerHost }, vhost }: Call): Promise<HttpSession> {
  return HttpSession.open(app, { user, vhost, peerHost })
}

/** For declarations, deletions and bindings, whose responses omit the name of the reply code. */
export function definitionRefused({ code, message }: BrokerRefusal): HttpError {
  const reason = message.replace(/^[A-Z_]+ - /, '')
  if (code === ReplyCode.connectionForced) return unavailable(message)
  if (code === ReplyCode.accessRefused) return notAuthorised('Access refused.')
  return code === ReplyCode.notFound ? missing(reason) : badRequest(reason)
}
