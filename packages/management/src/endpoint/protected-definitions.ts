/** Objects that the HTTP API must not change, whether through a single request or an import. */
import type { UserName } from '@warren/kernel'
import type { ActingUser } from '@warren/operations'
import type { Call } from './call.ts'

export const PROTECTED_USER = 'Protected users cannot be modified via the HTTP API'

/** A user with the tag `protected` can be changed or deleted only with ctl (RabbitMQ 4.2). */
export function isProtected({ app }: Call, name: UserName): boolean {
  return app.metadata.user(name)?.tags.includes('protected') === true
}

export function importRefusals(call: Call): ActingUser['refusalOf'] {
  return (command) => {
    if (command.kind === 'setOperatorPolicy' && call.restrictions.refusesOperatorPolicyChanges) {
      return 'Broker settings disallow editing of operator policies'
    }
    const changesUser = command.kind === 'changePassword' || command.kind === 'setUserTags'
    return changesUser && isProtected(call, command.name) ? PROTECTED_USER : undefined
  }
}
