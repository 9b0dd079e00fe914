/** Does something over AMQP in the name of the visitor, and words refusals as RabbitMQ's HTTP API does. */
import type { VhostName } from '@warren/kernel'
import type { Call } from '../http/call.ts'
import { badRequest, type HttpRefusal, missing, notAuthorised, unavailable } from '../http/refusal.ts'
import { AmqpRefusal } from './amqp-refusal.ts'
import { type AmqpLogin, AmqpSession } from './amqp-session.ts'

const ACCESS_REFUSED = 403
const NOT_FOUND = 404
const CONNECTION_FORCED = 320

type Inside = Pick<Call, 'app' | 'visitor'> & { readonly vhost: VhostName }
type Work<Value> = (session: AmqpSession) => Promise<Value>

/** `refuse` turns the broker's no into the answer. */
export async function asUser<Value>(
  call: Inside,
  work: Work<Value>,
  refuse: (refusal: AmqpRefusal) => HttpRefusal = definitionRefused,
): Promise<Value> {
  try {
    return await AmqpSession.run(call.app, loginOf(call), work)
  } catch (error) {
    if (!(error instanceof AmqpRefusal)) throw error
    throw error.code === CONNECTION_FORCED ? unavailable(error.text) : refuse(error)
  }
}

/** One that outlives the request: whoever asks for it closes it. */
export function sessionOf(call: Inside): Promise<AmqpSession> {
  return AmqpSession.open(call.app, loginOf(call)).catch((error: unknown) => {
    throw error instanceof AmqpRefusal ? definitionRefused(error) : error
  })
}

function loginOf({ visitor, vhost }: Inside): AmqpLogin {
  return { user: visitor.user.name, password: visitor.password, vhost, peerHost: visitor.peerHost }
}

/** Of declares, deletes and bindings: without the name of the code. */
export function definitionRefused({ code, text }: AmqpRefusal): HttpRefusal {
  const reason = text.replace(/^[A-Z_]+ - /, '')
  if (code === CONNECTION_FORCED) return unavailable(text)
  if (code === ACCESS_REFUSED) return notAuthorised('Access refused.')
  return code === NOT_FOUND ? missing(reason) : badRequest(reason)
}
