export * from './stream-client.ts'
export * from './stream-requests.ts'
export * from './stream-responses.ts'
