/** The target of a request as it may be written to a log. */
import { REDACTED } from '@warren/kernel'

/** Basic credentials for downloading definitions, the key of the setup link, and the callback of single sign-on. */
const SECRET_PARAMETERS = ['auth', 'key', 'code', 'state', 'access_token', 'password']
const PASSWORD_IN_PATH = /(\/hash_password\/)[^?]*/

export function loggedTarget(target = ''): string {
  return target
    .replace(PASSWORD_IN_PATH, `$1${REDACTED}`)
    .replace(/(?<=[?&])([^?&=]+)=[^&]*/g, (pair, name: string) => {
      const [decoded = ''] = new URLSearchParams(name).keys() // The name may be percent-encoded.
      return SECRET_PARAMETERS.includes(decoded) ? `${name}=${REDACTED}` : pair
    })
}
