export * from './rabbitmq-4.ts'
export * from './two-brokers.ts'
