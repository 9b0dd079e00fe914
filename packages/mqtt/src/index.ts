export { mqttProtocol } from './connection/connection.ts'
export { DEFAULT_MQTT_CONFIG, type MqttConfig } from './connection/mqtt-config.ts'
