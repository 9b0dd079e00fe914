export { DEFAULT_STREAM_PROTOCOL_CONFIG, type StreamProtocolConfig } from './config.ts'
export { streamProtocol } from './connection/connection.ts'
