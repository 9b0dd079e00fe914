/** The setting `loopback_users`: the users who may not connect from every address. */
import { fail, ok } from '@warren/kernel'
import { type FamilyValue, family } from '../values/setting.ts'
import { BOOLEAN, type SettingType } from '../values/setting-type.ts'

type Restriction = boolean | 'private'

const GUEST = 'guest'
const RESTRICTION: SettingType<Restriction> = {
  right: 'true, false or private',
  example: 'false',
  parse(text) {
    if (text === 'private') return ok(text)
    const parsed = BOOLEAN.parse(text)
    return parsed.ok ? parsed : fail('not a boolean')
  },
}

export const LOOPBACK_USERS = family<Restriction>({
  key: 'loopback_users',
  memberName: 'user',
  // RabbitMQ takes any word, and restricts the user only for `true`. A typo must not open a user to the network.
  type: RESTRICTION,
  typeOf: (user) => ({
    ...RESTRICTION,
    nearest: (word) => (/^(?:none|no|0)$/i.test(word) ? false : user === GUEST ? undefined : true),
  }),
  defaultText: 'guest; in the container image, `loopback_users.guest = private`',
  text: 'Users who can connect only over a loopback interface, and not through an HTTP proxy. With `private`, the user can also connect from 10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16, 100.64.0.0/10, fc00::/7 and link-local addresses. `loopback_users.guest = false` or `loopback_users = none` lets guest connect from any address.',
})

export interface RestrictedUsers {
  readonly loopbackUsers: readonly string[]
  /** Those of `loopbackUsers` who may also connect from a private address. */
  readonly privateAddressUsers: readonly string[]
}

/** Adds a notice for each restriction that earlier releases did not have. */
export function restrictedUsersOf(
  given: FamilyValue<Restriction>,
  hasHttp: boolean,
  notices: string[],
): RestrictedUsers {
  const users = [...(given ?? new Map([[GUEST, true]]))]
  const loopbackUsers = users.filter(([, restriction]) => restriction !== false).map(([name]) => name)
  const privateAddressUsers = users.filter(([, restriction]) => restriction === 'private').map(([name]) => name)

  if (privateAddressUsers.includes(GUEST))
    notices.push(
      'guest and anonymous clients can connect only from private addresses. Create another user, or set loopback_users.guest = false',
    )
  if (hasHttp && loopbackUsers.length > 0)
    notices.push(
      `the HTTP API and the console refuse ${loopbackUsers.join(', ')} through a proxy. Create another user for such access, or change loopback_users`,
    )
  return { loopbackUsers: Object.freeze(loopbackUsers), privateAddressUsers: Object.freeze(privateAddressUsers) }
}
