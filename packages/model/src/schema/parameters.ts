/** The runtime parameters that the broker itself reads: their component names, and the format of limits. */
import { parseJson } from './json-value.ts'

/** Of a vhost, under the name `limits`: `max-connections`, `max-queues`. */
export const VHOST_LIMITS = 'vhost-limits'

/** Of no vhost, under the name of the user: `max-connections`, `max-channels`. */
export const USER_LIMITS = 'user-limits'

export const LIMITS_NAME = 'limits'

/** Of a vhost, under the name of the component itself: it is there while the vhost's messages are traced. */
export const TRACING = 'tracing'

/** Of a vhost, under the name of the component itself: a list of tags in place of those that it was made with. */
export const VHOST_TAGS = 'vhost-tags'

/** Likewise: its description. */
export const VHOST_DESCRIPTION = 'vhost-description'

/** Present in a vhost, under the component's own name, while the vhost is protected from deletion. */
export const VHOST_PROTECTION = 'vhost-protection'

/** Of a vhost, under the name of the component itself: the type of queues that are declared without one. */
export const DEFAULT_QUEUE_TYPE = 'default-queue-type'

/** Undefined for none; a negative one is none too (RabbitMQ), and so is whatever cannot be read. */
export function limitIn(value: string, name: string): number | undefined {
  const limits = parseJson(value)
  const limit: unknown = typeof limits === 'object' && limits !== null ? Reflect.get(limits, name) : undefined
  return typeof limit === 'number' && limit >= 0 ? limit : undefined
}
