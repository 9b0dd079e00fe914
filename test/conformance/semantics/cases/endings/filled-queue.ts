// What the cases about the ends of messages begin and end with.
import type { Actor } from '../../actor.ts'
import { declareQueue, get } from '../../methods.ts'

type Arguments = Parameters<typeof declareQueue>[2]
type Properties = NonNullable<Parameters<Actor['publish']>[1]['properties']>

/** Messages that expire after so long have gone by the time that `expire` is over, however busy the machine is. */
export const SHORT_MS = 40
const EXPIRED_MS = 400

export function expire(): Promise<void> {
  return wait(EXPIRED_MS)
}

export async function wait(ms: number): Promise<void> {
  await new Promise((wake) => setTimeout(wake, ms))
}

/** A queue q with these arguments, and messages with these bodies. */
export async function filled(a: Actor, declared: Arguments, ...bodies: readonly string[]): Promise<void> {
  await a.calls(declareQueue('q', {}, declared))
  publish(a, ...bodies)
}

export function publish(a: Actor, ...bodies: readonly string[]): void {
  for (const body of bodies) a.publish(1, { routingKey: 'q', body })
}

export function publishWith(a: Actor, properties: Properties, ...bodies: readonly string[]): void {
  for (const body of bodies) a.publish(1, { routingKey: 'q', properties, body })
}

/** Takes all that is ready, and one time more. */
export async function drain(a: Actor, queue = 'q'): Promise<void> {
  for (let isEmpty = false; !isEmpty;) {
    const received = await a.call(1, get(queue, true))
    isEmpty = received?.kind !== 'method' || received.method.kind !== 'basic.get-ok'
  }
}
