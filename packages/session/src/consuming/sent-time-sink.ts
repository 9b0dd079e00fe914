/** The outgoing timestamp interceptor. It copies each delivery, so it wraps a sink only while it is configured. */
import { type Stamp, stampContent, stampEntry } from '@warren/amqp10-codec'
import type { Clock } from '@warren/kernel'
import type { DeliverySink } from './consumer.ts'

const SENT_TIME = 'x-opt-rabbitmq-sent-time'

export function withSentTime(sink: DeliverySink, clock: Clock): DeliverySink {
  const stamp = (): Stamp => {
    const value = { type: 'long', value: Math.floor(clock.wallMs()) } as const
    return { header: { name: SENT_TIME, value }, annotation: { name: SENT_TIME, value }, overwrites: true }
  }
  const stamping: DeliverySink = {
    deliver(tag, redelivered, source, start, end, ...rest) {
      const stamped = stampContent(source, start, end, { added: [stamp()] })
      if (stamped === undefined) sink.deliver(tag, redelivered, source, start, end, ...rest)
      else sink.deliver(tag, redelivered, stamped, 0, stamped.length, ...rest)
    },
    cancelled: (timedOutBy) => sink.cancelled(timedOutBy),
    reportsCancel: sink.reportsCancel === true,
  }
  if (sink.deliverEntry === undefined) return stamping
  return {
    ...stamping,
    deliverEntry(tag, redelivered, source, start, end, ...rest) {
      const stamped = stampEntry(source, start, end, stamp())
      sink.deliverEntry?.(tag, redelivered, stamped, 0, stamped.length, ...rest)
    },
  }
}
