/** Runs a request of the node's MQTT service as a step of an action. */

import type { Result, VhostName } from '@warren/kernel'
import { type MqttOperations, MqttService } from '@warren/mqtt-state'
import type { SessionError } from '@warren/session'
import type { AppControl } from '../node/node-control.ts'
import { siteRefusal } from '../node/site-refusal.ts'
import { notSubmitted, type Outcome, refusal, unavailable } from '../registry/action.ts'

export async function askMqtt<Value>(
  app: AppControl,
  vhost: VhostName,
  start: (mqtt: MqttOperations, done: (result: Result<Value, SessionError>) => void) => void,
): Promise<Outcome<Value>> {
  const mqtt = mqttOf(app, vhost)
  if (!mqtt.ok) return mqtt
  const result = await new Promise<Result<Value, SessionError>>((resolve) => start(mqtt.value, resolve))
  return result.ok ? result : unavailable(`the MQTT state of vhost '${vhost}' is unavailable (${result.error.kind})`)
}

export function mqttOf(app: AppControl, vhost: VhostName): Outcome<MqttOperations> {
  const value = app.servingBroker?.extension(MqttService).operations
  if (app.metadata.vhost(vhost) === undefined) return refusal('missing', `Virtual host '${vhost}' does not exist`)
  return value === undefined
    ? notSubmitted(siteRefusal(app) ?? 'this node is paused by partition handling')
    : { ok: true, value }
}
