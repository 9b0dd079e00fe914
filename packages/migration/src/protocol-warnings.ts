/** Warns about the protocols that RabbitMQ serves and whose clients need more than the queues to move. */
import type { ClientWarning } from './client-warnings.ts'

/** By the name of a listener, without its TLS marks. */
const PLUGINS: Readonly<Record<string, string>> = {
  mqtt: 'rabbitmq_mqtt',
  stomp: 'rabbitmq_stomp',
  stream: 'rabbitmq_stream',
  'web-amqp': 'rabbitmq_web_amqp',
  'web-mqtt': 'rabbitmq_web_mqtt',
  'web-stomp': 'rabbitmq_web_stomp',
}
const NOT_ENABLED =
  'is enabled on RabbitMQ but not on this Warren node. Enable it on each node before its clients move.'
const MQTT_STATE =
  'keeps retained messages and sessions in forms that are not moved. Publish retained messages again, and let clients with persistent sessions receive their waiting messages before they move.'

/** `listeners` are the protocols of RabbitMQ's listeners, such as `mqtt/ssl` and `http/web-stomp`. */
export function protocolWarnings(listeners: readonly string[], enabled: readonly string[]): readonly ClientWarning[] {
  const plugins = new Set(listeners.flatMap((name) => PLUGINS[name.replace(/^https?\/|\/ssl$/, '')] ?? []))
  return [...plugins].flatMap((name) => {
    const texts = [...(enabled.includes(name) ? [] : [NOT_ENABLED]), ...(name === 'rabbitmq_mqtt' ? [MQTT_STATE] : [])]
    return texts.map((means) => ({ kind: 'plugin', vhost: '', name, means }))
  })
}
