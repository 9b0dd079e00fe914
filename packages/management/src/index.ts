export type { Grant, IdentityProvider } from './access/identity-provider.ts'
export { needsAdministrator, SETUP_PATH, SetupLink } from './access/setup-link.ts'
export type { RequestFact } from './http/request-fact.ts'
export { HttpServer, type HttpsOptions } from './http-server.ts'
