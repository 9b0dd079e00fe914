/** TLS for connections from the node to another service: the trusted CAs and the node's client certificate. */
import { fail, ok } from '@warren/kernel'
import { optional, single } from '../values/setting.ts'
import { oneOf, type SettingType, text, wholeNumber } from '../values/setting-type.ts'

const VERIFY = { verify_peer: 'verifyPeer', verify_none: 'verifyNone' } as const
/** Erlang's default. */
const DEPTH = 10
/** `best_effort` accepts a certificate whose revocation list is unavailable, which is always the case here. */
const NO_REVOCATION_CHECK: SettingType<false> = {
  right: 'false or best_effort',
  example: 'false',
  parse: (value) =>
    value === 'false' || value === 'best_effort'
      ? ok(false)
      : fail('revocation lists are not supported for outgoing connections'),
}

export interface OutgoingTls {
  readonly caCertFile: string | undefined
  readonly certFile: string | undefined
  readonly keyFile: string | undefined
  readonly password: string | undefined
  readonly verifies: boolean
  /** For SNI and for checking the certificate. Undefined means the host name; `none` sends no name. */
  readonly serverName: string | undefined
  /** The maximum number of intermediate CAs. */
  readonly depth: number
}

type Prefixed<Name extends string, Fields> = { [Field in keyof Fields as `${Name}${Field & string}`]: Fields[Field] }

/** The settings below `key`, as fields whose names begin with `name`. */
export function outgoingTlsSettings<Name extends string>(name: Name, key: string) {
  const fields = { ...fileSettings(key), ...verificationSettings(key) }
  const settings = Object.entries(fields).map(([field, setting]) => [`${name}${field}`, setting])
  return Object.fromEntries(settings) as Prefixed<Name, typeof fields> // The same settings, each under its longer name.
}

function fileSettings(key: string) {
  const file = (what: string) => text('a file name', `/etc/warren/${what}.pem`)
  return {
    CaCertFile: optional({
      key: `${key}.cacertfile`,
      type: file('ca'),
      defaultText: 'the CAs of the operating system and of Node.js',
      text: 'The trusted CA certificates (PEM).',
    }),
    CertFile: optional({
      key: `${key}.certfile`,
      type: file('node'),
      defaultText: 'none',
      text: 'The client certificate (PEM) of the node.',
    }),
    KeyFile: optional({
      key: `${key}.keyfile`,
      type: file('node-key'),
      defaultText: 'the certificate file',
      text: 'The private key (PEM) of the client certificate.',
    }),
    Password: optional({
      key: `${key}.password`,
      type: text('a password', 'secret'),
      defaultText: 'none, the key is not encrypted',
      text: 'The password of the private key.',
      isSecret: true,
    }),
  }
}

function verificationSettings(key: string) {
  return {
    Verify: single({
      key: `${key}.verify`,
      aliases: [`${key}.peer_verification`],
      type: oneOf(VERIFY, 'verify_peer' as never),
      default: 'verifyPeer' as const,
      defaultText: '`verify_peer`',
      text: "Whether the server's certificate and host name are verified.",
    }),
    ServerName: optional({
      key: `${key}.sni`,
      type: text('a host name, or none', 'ldap.example.org'),
      defaultText: 'the host name of the server',
      text: "The name that is sent with SNI and expected in the server's certificate. `none` sends no name.",
    }),
    Depth: single({
      key: `${key}.depth`,
      type: wholeNumber(0, 255, 1),
      default: DEPTH,
      text: "The maximum number of intermediate CAs in the server's certificate chain.",
    }),
    Revocation: single({
      key: `${key}.crl_check`,
      type: NO_REVOCATION_CHECK,
      default: false as const,
      text: "The server's certificate is not checked for revocation. A value that requires the check prevents the start.",
    }),
  }
}

type Values<Name extends string> = Readonly<
  Record<`${Name}${'CaCertFile' | 'CertFile' | 'KeyFile' | 'Password' | 'ServerName'}`, string | undefined> &
    Record<`${Name}Verify`, 'verifyPeer' | 'verifyNone'> &
    Record<`${Name}Depth`, number>
>

/** `absolute` resolves a relative file name. */
export function outgoingTlsOf<Name extends string>(
  name: Name,
  values: Values<Name>,
  absolute: (file: string) => string,
): OutgoingTls {
  const all: Readonly<Record<string, string | number | undefined>> = values
  const option = (field: string): string | undefined => all[`${name}${field}`]?.toString()
  const file = (field: string): string | undefined => {
    const given = option(field)
    return given === undefined ? undefined : absolute(given)
  }
  const certFile = file('CertFile')
  return Object.freeze({
    caCertFile: file('CaCertFile'),
    certFile,
    keyFile: file('KeyFile') ?? certFile,
    password: option('Password'),
    verifies: option('Verify') !== 'verifyNone',
    serverName: option('ServerName'),
    depth: Number(option('Depth')),
  })
}
