export type { Grant, IdentityProvider } from './access/identity-provider.ts'
export { SETUP_PATH, SetupLink, needsAdministrator } from './access/invitation.ts'
export type { RequestFact } from './http/request-fact.ts'
export { HttpServer, type HttpsOptions } from './http-server.ts'
