export * from './rabbitmq-cluster.ts'
export * from './rabbitmq-node.ts'
