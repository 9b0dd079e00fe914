/**
 * Chooses how a dialer secures one connection, and explains the listener's refusal of that choice.
 *
 * ENCRYPT-1 With `required`, a dialer sends no unencrypted byte to another machine, whatever the other side answers.
 */
import type { Socket } from 'node:net'
import { type ConnectionOptions, connect } from 'node:tls'
import { COOKIE_MISMATCH_TEXT, type Cookie } from '../auth/cookie.ts'
import type { StreamEnd } from '../streams/byte-stream.ts'
import { cookieDialOptions, type Encryption } from '../tls/cookie-tls.ts'
import { isSameMachine } from '../tls/same-machine.ts'
import type { TlsIdentity } from '../tls/tls-identity.ts'
import { CANNOT_ENCRYPT_TEXT, CERTIFICATE_REQUIRED_TEXT, certificateDialText } from '../tls/tls-texts.ts'
import { status } from '../wire/grpc-status.ts'

/** How a dialer connects if it presents no certificate. */
export type Transport = 'cookieTls' | 'clear'

interface DialSecurityOptions {
  readonly cookie: Cookie
  readonly tls: TlsIdentity | undefined
  /** The host name that the listener's certificate must match. */
  readonly host: string
  readonly encryption: Encryption
  /** Set for the second connection of a dial, which is its last. */
  readonly alternative: Transport | undefined
}

type Refusal = 'requiresTls' | 'lacksTls' | 'requiresCertificate' | 'wrongCookie' | 'otherProtocol'

export interface SecurityError {
  readonly kind: 'tlsMismatch' | 'cookieMismatch' | 'notWarren'
  readonly text: string
}

/** The errors of OpenSSL and Node in a handshake with the cookie's key. The first match wins. */
const COOKIE_TLS_REFUSALS: readonly (readonly [RegExp, Refusal])[] = [
  [/alert (?:decrypt error|illegal parameter)/, 'wrongCookie'],
  [/alert protocol version/, 'lacksTls'],
  [/wrong version number|packet length too long|alert handshake failure/, 'otherProtocol'],
  [/certificate|unable to (?:verify|get)/, 'requiresCertificate'],
]

export class DialSecurity {
  readonly #options: DialSecurityOptions
  /** Undefined with a certificate, and until TCP has connected. */
  #transport: Transport | undefined = undefined

  constructor(options: DialSecurityOptions) {
    this.#options = options.tls?.mode === 'allow' ? { ...options, tls: undefined } : options
  }

  /** Returns `socket`, which must be connected, or a TLS socket on it that has begun its handshake. */
  secure(socket: Socket): Socket {
    const { cookie, tls, host, encryption, alternative } = this.#options
    const encrypt = (options: ConnectionOptions): Socket => connect({ ...options, socket, ALPNProtocols: ['h2'] })
    if (tls !== undefined) return encrypt(tls.dialOptions(host))

    this.#transport = alternative ?? (encryption === 'off' || isSameMachine(socket) ? 'clear' : 'cookieTls')
    return this.#transport === 'clear' ? socket : encrypt(cookieDialOptions(cookie))
  }

  /** The transport with which to connect again at once, if any. */
  alternativeAfter(end: StreamEnd): Transport | undefined {
    if (this.#options.alternative !== undefined) return undefined
    // A forwarded port, such as a container's, can look local to the dialer and remote to the listener.
    return this.#refusalIn(end) === 'requiresTls' ? 'cookieTls' : undefined
  }

  /** Undefined if the connection has ended for a reason other than its security. */
  errorOf(end: StreamEnd): SecurityError | undefined {
    const { tls } = this.#options
    if (tls !== undefined) {
      const text = certificateDialText(end, tls)
      return text === undefined ? undefined : { kind: 'tlsMismatch', text }
    }

    switch (this.#refusalIn(end)) {
      case 'requiresTls': // The listener has refused the cookie's key before.
      case 'requiresCertificate':
        return { kind: 'tlsMismatch', text: CERTIFICATE_REQUIRED_TEXT }
      case 'lacksTls':
        return { kind: 'tlsMismatch', text: CANNOT_ENCRYPT_TEXT }
      case 'wrongCookie':
        return { kind: 'cookieMismatch', text: COOKIE_MISMATCH_TEXT }
      case 'otherProtocol':
        return { kind: 'notWarren', text: 'the other side speaks another protocol' }
      case undefined:
        return undefined
    }
  }

  /** Reads the status text, because grpc-js passes OpenSSL's errors on in no other form. */
  #refusalIn({ code, text }: StreamEnd): Refusal | undefined {
    if (this.#transport === 'clear') {
      // INADEQUATE_SECURITY is reported in gRPC's wording, or in that of Node's HTTP/2 if a write fails first.
      const isRefusal = code === status.PERMISSION_DENIED && text.includes('not secure enough')
      return isRefusal || /closed with error code 12\b/.test(text) ? 'requiresTls' : undefined
    }
    if (this.#transport === undefined || code !== status.UNAVAILABLE) return undefined
    return COOKIE_TLS_REFUSALS.find(([pattern]) => pattern.test(text))?.[1]
  }
}
