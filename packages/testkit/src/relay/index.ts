export * from './delay-relay.ts'
