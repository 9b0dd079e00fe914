// What 0.4.0 changed on purpose.
import {
  changes,
  failingTargets,
  type IntendedDifference,
  intended,
  isUnreachable,
  isUnreplicated,
  returns,
  returnsFromStall,
} from '../intended-difference.ts'
import { isDisturbed, LOCK_QUEUE, type Publisher, type Queue, type Script } from '../script.ts'

export const INTENDED_IN_0_4_0: readonly IntendedDifference[] = [
  intended(
    'A node that returns from a stall within that minute keeps most of its client connections',
    changes('connection', ['closed', 'kept'], ({ client }, script) => returnsFromStall(client, script)),
    changes(
      'answers',
      ['failed', 'confirmed'],
      ({ batch }, script) => isDisturbed(batch.phase) && returnsFromStall(batch.publisher, script),
    ),
    changes(
      'job',
      ['refused', 'completed'],
      ({ batch }, script) => isDisturbed(batch.phase) && returnsFromStall(batch.publisher, script),
    ),
    changes(
      'response',
      ['disconnected', /^(ok|406)$/],
      ({ client, phase, request, value }, script) =>
        isDisturbed(phase) &&
        returnsFromStall(client, script) &&
        (value === '406') === (request === 'declareDifferently'),
    ),
  ),
  intended(
    'its unreplicated queues keep their transient messages',
    changes(
      'arrival',
      ['missing', 'arrived'],
      ({ batch, destination: { queue } }, script) =>
        !batch.publisher.isPersistent && batch.phase === 'before' && isUnreplicated(queue) && returns(queue, script),
    ),
  ),
  intended(
    'The transient and exclusive queues of an unreachable node are `down` for a minute before they are deleted',
    changes('queue', ['missing', 'exists'], ({ queue }, script) => survives(queue, script)),
    changes('service', ['refused', 'served'], ({ client }, script) => survives(client.queue, script)),
    changes('arrival', ['missing', 'arrived'], ({ destination }, script) => survives(destination.queue, script)),
    changes(
      'response',
      ['404', /^(ok|406)$/],
      ({ queue, phase }, script) => phase === 'after' && survives(queue, script),
    ),
    changes('answers', [/^nacked (released|16)$/, 'confirmed'], ({ batch }, script) =>
      script.queues.some((queue) => queue.keys.includes(batch.publisher.key) && survives(queue, script)),
    ),
  ),
  intended(
    'and publishes to them are nacked meanwhile',
    changes(
      'answers',
      [/confirmed|released/, /^(nacked( rejected| 131)?|failed)$/],
      ({ batch, value }, script) =>
        isDisturbed(batch.phase) &&
        isNacked(batch.publisher, script) &&
        (value !== 'failed' || failsOnNack(batch.publisher)),
    ),
    changes(
      'job',
      ['completed', 'failed'],
      ({ batch }, script) =>
        isDisturbed(batch.phase) && isNacked(batch.publisher, script) && failsOnNack(batch.publisher),
    ),
    changes(
      'connection',
      ['kept', /^(closed|open after 406)$/],
      ({ client }, script) => 'mode' in client && isNacked(client, script) && failsOnNack(client),
    ),
  ),
  intended(
    'A publish that is nacked because one of its queues is unavailable now reaches its other queues',
    changes(
      'arrival',
      ['missing', 'arrived'],
      ({ batch }, script) => isDisturbed(batch.phase) && failingTargets(batch.publisher, script).length > 0,
    ),
  ),
  intended(
    'A transient message that a quorum queue dead-letters to a durable queue survives a restart',
    changes(
      'arrival',
      ['missing', 'arrived'],
      ({ batch, destination: { queue } }, { fault }) =>
        !batch.publisher.isPersistent &&
        batch.phase !== 'after' &&
        queue?.type === 'quorum' &&
        queue.deadLetterQueue !== undefined &&
        fault?.node === LOCK_QUEUE.node, // The dead-letter queues are on that node too.
    ),
  ),
  intended(
    'At `max-length-bytes`, MQTT 5 gets the reason code 0x97 instead of 0x83',
    changes('answers', ['nacked 131', 'nacked 151'], (_fact, { limit }) => limit?.kind === 'max-length-bytes'),
    changes(
      'answers',
      ['confirmed, nacked 131', 'confirmed, nacked 151'],
      (_fact, { limit }) => limit?.kind === 'max-length-bytes',
    ),
  ),
  intended(
    'a quorum queue with a single active consumer refuses `basic.get`',
    changes(
      'response',
      ['ok', /^\d+$/],
      ({ request, queue }) =>
        request === 'get' && queue.type === 'quorum' && 'x-single-active-consumer' in queue.arguments,
    ),
  ),
]

function survives(queue: Queue | undefined, script: Script): boolean {
  return queue?.type === 'transient' && returns(queue, script)
}

function isNacked(publisher: Publisher, script: Script): boolean {
  return (
    publisher.mode !== 'unconfirmed' &&
    isUnreachable(script.fault, script) &&
    failingTargets(publisher, script).some(({ isTemporary }) => isTemporary)
  )
}

/** STOMP, MQTT 3.1.1 and AMQP transactions have no nack, so the broker closes the connection or the channel. */
function failsOnNack({ protocol, mqttVersion, mode }: Publisher): boolean {
  return protocol === 'stomp' || mqttVersion === 4 || (protocol === 'amqp' && mode === 'transaction')
}
