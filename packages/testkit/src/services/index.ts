export * from './http-proxy.ts'
export * from './identity-provider.ts'
export * from './slapd.ts'
export * from './span-receiver.ts'
