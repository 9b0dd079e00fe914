export { mqttProtocol } from './connection/connection.ts'
export { DEFAULT_MQTT_CONFIG } from './connection/mqtt-config.ts'
