export { DEFAULT_STREAM_PROTOCOL_CONFIG } from './config.ts'
export { streamProtocol } from './connection/connection.ts'
export { Code, Key, RESPONSE_BIT } from './wire/commands.ts'
