export { AuthChain } from './auth-chain.ts'
export { Authenticator, type LoginError, loginErrorText } from './authenticator.ts'
export {
  missingPermission,
  permissionsToApply,
  permissionsToChangeQueue,
  permissionsToDeclareQueue,
  permissionsToReadExchange,
  publishRefusal,
  type TopologyCommand,
} from './authorize.ts'
export type { Attempt, AuthBackend, BackendAnswer, BackendStep } from './backend.ts'
export { CachedPermissions, type Question } from './cached-permissions.ts'
export { AUTH_MECHANISMS, type AuthMechanism, type Credentials, readCredentials } from './credentials.ts'
export { FailedLogins } from './failed-logins.ts'
export type { LoginFact, NoteLogin } from './login-fact.ts'
export type { PasswordHash } from './login-password.ts'
export {
  type BackendPermissions,
  disclosure,
  hasPermission,
  isRevoked,
  mayAccess,
  mayEnter,
  type Permission,
  type Principal,
  type RequiredPermission,
  type ResourceKind,
  SETTLE_ROUNDS_MAX,
  UNRESTRICTED,
  usesOldPassword,
  whenSettled,
} from './principal.ts'
export { isProxied } from './proxy-headers.ts'
