/** The HTTP, LDAP and OAuth 2 authentication backends. */
export { openBackends } from './backend-chain.ts'
export { Oauth2Provider } from './oauth2/oauth2-provider.ts'
