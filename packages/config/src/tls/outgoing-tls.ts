/** TLS for connections from the node to another service: the trusted CAs and the node's client certificate. */
import { family, optional, type Prefixed, prefixed, single, type ValuesOf } from '../values/setting.ts'
import { oneOf, text, wholeNumber } from '../values/setting-type.ts'
import { type InlineIdentity, inlineSettings } from './inline-tls.ts'
import {
  ciphersOf,
  REVOCATION,
  revocationListsOf,
  type TlsConfig,
  type TlsDependencies,
  VERSIONS,
  versionsOf,
} from './tls-options.ts'

const VERIFY = { verify_peer: 'verifyPeer', verify_none: 'verifyNone' } as const
/** Erlang's default. */
const DEPTH = 10

export interface OutgoingTls
  extends InlineIdentity,
    Pick<TlsConfig, 'minVersion' | 'maxVersion' | 'ciphers' | 'revocationLists'> {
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

/** The settings below `key`, as fields whose names begin with `name`. */
export function outgoingTlsSettings<Name extends string>(name: Name, key: string) {
  const inline = inlineSettings((option) => ({ key: `${key}.${option}`, sameAs: 'ssl_options' }))
  return prefixed(name, { ...fileSettings(key), ...verificationSettings(key), ...inline })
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
    Versions: family({
      key: `${key}.versions`,
      memberName: 'number',
      type: oneOf(VERSIONS, 'TLSv1.2'),
      defaultText: 'tlsv1.3 and tlsv1.2',
      text: 'The enabled TLS versions. Versions before 1.2 are ignored with a warning.',
    }),
    Ciphers: family({
      key: `${key}.ciphers`,
      memberName: 'number',
      type: text('the name of a cipher suite, as `ctl cipher_suites` lists them', 'ECDHE-RSA-AES256-GCM-SHA384'),
      defaultText: 'the defaults of Node.js',
      text: 'The enabled cipher suites. An unsupported one is ignored with a warning.',
    }),
    Revocation: single({
      key: `${key}.crl_check`,
      type: oneOf(REVOCATION, 'all' as never),
      default: 'none' as const,
      defaultText: '`false`',
      text: "With verify_peer: whether a revoked server certificate is rejected. `true` and `peer` need a revocation list from every CA in the server's chain.",
    }),
    RevocationLists: family({
      key: `${key}.crl_sources`,
      memberName: 'number.path',
      type: text('a file or a directory', '/etc/warren/crl'),
      text: 'The revocation lists (PEM). They are read again for each new connection.',
    }),
  }
}

type Options = ValuesOf<
  ReturnType<typeof fileSettings> & ReturnType<typeof verificationSettings> & ReturnType<typeof inlineSettings>
>

/** `name` and `key` are those that `outgoingTlsSettings` was given. */
export function outgoingTlsOf<Name extends string>(
  name: Name,
  key: string,
  values: Prefixed<Name, Options>,
  dependencies: TlsDependencies,
): OutgoingTls {
  const option = <Field extends keyof Options>(field: Field): Options[Field] =>
    Reflect.get<object, string>(values, `${name}${field}`)
  const file = (field: 'CaCertFile' | 'CertFile' | 'KeyFile'): string | undefined => {
    const given = option(field)
    return given === undefined ? undefined : dependencies.absolute(given)
  }
  const certFile = file('CertFile')
  const verifies = option('Verify') !== 'verifyNone'
  return Object.freeze({
    caCertFile: file('CaCertFile'),
    certFile,
    keyFile: file('KeyFile') ?? certFile,
    password: option('Password'),
    verifies,
    inlineCertificates: option('Certificates'),
    inlineKey: option('Key'),
    serverName: option('ServerName') === 'disable' ? 'none' : option('ServerName'), // Erlang's word for it.
    depth: option('Depth'),
    ...versionsOf(key, [...(option('Versions')?.values() ?? [])], dependencies),
    ciphers: ciphersOf(key, [...(option('Ciphers')?.values() ?? [])], dependencies),
    revocationLists: verifies
      ? revocationListsOf(key, option('Revocation'), option('RevocationLists'), dependencies)
      : [],
  })
}
