export * from './confirmed-load.ts'
export * from './login.ts'
export * from './ordered-consumer.ts'
export * from './raw-client.ts'
