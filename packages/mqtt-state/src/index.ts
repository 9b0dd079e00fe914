export type { MqttClientFacts, MqttOperations, MqttSessionFacts, SessionSelector } from './mqtt-operations.ts'
export { type MqttCounts, MqttService } from './mqtt-service.ts'
export type * from './rules/contract.ts'
export { MQTT_CLIENT_ID_BYTES_MAX } from './rules/names.ts'
