/** The TLS options of listeners. `ssl_options.*`, `management.ssl.*` and the other groups have the same options. */

import { createSecureContext, getCiphers } from 'node:tls'
import { errorMessage } from '@warren/kernel'
import { type FamilyValue, family, optional, prefixed, type Setting, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, text, wholeNumber } from '../values/setting-type.ts'
import { DH_PARAMETERS, type InlineIdentity, inlineSettings } from './inline-tls.ts'

/** The groups of keys, by the prefix of their fields. */
const GROUPS = {
  clientTls: { key: 'ssl_options', asked: 'listeners.ssl' },
  https: { key: 'management.ssl', asked: 'management.ssl.port' },
  metricsTls: { key: 'prometheus.ssl', asked: 'prometheus.ssl.port' },
  webStompTls: { key: 'web_stomp.ssl', asked: 'web_stomp.ssl.port' },
  webMqttTls: { key: 'web_mqtt.ssl', asked: 'web_mqtt.ssl.port' },
  webAmqpTls: { key: 'web_amqp.ssl', asked: 'web_amqp.ssl.port' },
} as const
type TlsGroup = keyof typeof GROUPS

const VERIFY = { verify_none: 'verifyNone', verify_peer: 'verifyPeer' } as const
/** `peer` means the same as `true`, because Node's OpenSSL checks either the whole chain or nothing. */
export const REVOCATION = { false: 'none', true: 'all', peer: 'all', best_effort: 'whereKnown' } as const
export const VERSIONS = {
  'tlsv1.3': 'TLSv1.3',
  'tlsv1.2': 'TLSv1.2',
  'tlsv1.1': 'old',
  tlsv1: 'old',
  'tlsv1.0': 'old',
  sslv3: 'old',
} as const
/** The environment variables of older Docker images. */
const VARIABLES: { readonly [name in TlsGroup]?: Readonly<Record<string, readonly string[]>> } = {
  clientTls: {
    certfile: ['RABBITMQ_SSL_CERTFILE', 'RABBITMQ_SSL_CERT_FILE'],
    keyfile: ['RABBITMQ_SSL_KEYFILE', 'RABBITMQ_SSL_KEY_FILE'],
    cacertfile: ['RABBITMQ_SSL_CACERTFILE', 'RABBITMQ_SSL_CA_FILE'],
    verify: ['RABBITMQ_SSL_VERIFY'],
    fail_if_no_peer_cert: ['RABBITMQ_SSL_FAIL_IF_NO_PEER_CERT'],
    depth: ['RABBITMQ_SSL_DEPTH'],
  },
  https: {
    certfile: ['RABBITMQ_MANAGEMENT_SSL_CERTFILE'],
    keyfile: ['RABBITMQ_MANAGEMENT_SSL_KEYFILE'],
    cacertfile: ['RABBITMQ_MANAGEMENT_SSL_CACERTFILE'],
    verify: ['RABBITMQ_MANAGEMENT_SSL_VERIFY'],
    fail_if_no_peer_cert: ['RABBITMQ_MANAGEMENT_SSL_FAIL_IF_NO_PEER_CERT'],
    depth: ['RABBITMQ_MANAGEMENT_SSL_DEPTH'],
  },
}
/** The largest `depth` that may be configured. The default of 10 is Erlang's. */
const DEPTH_MAX = 255
const DEPTH = 10

type TlsVersion = 'TLSv1.2' | 'TLSv1.3'

export interface TlsConfig extends InlineIdentity {
  /** For inline data, this and `keyFile` are the names of the settings, which messages show. */
  readonly certFile: string
  /** The same as `certFile` unless a separate key file is configured. */
  readonly keyFile: string
  readonly password: string | undefined
  /** Undefined: the system's CAs are trusted. */
  readonly caCertFile: string | undefined
  readonly asksCertificate: boolean
  readonly needsCertificate: boolean
  /** The maximum number of intermediate CAs in a client's certificate chain. */
  readonly depth: number
  readonly minVersion: TlsVersion
  readonly maxVersion: TlsVersion
  /** OpenSSL names in order of preference. Undefined means Node's defaults. */
  readonly ciphers: readonly string[] | undefined
  readonly honorsCipherOrder: boolean
  /** The DHE cipher suites need them: PEM, or `auto` for OpenSSL's well-known parameters. */
  readonly dhParameters?: string | undefined
  readonly refusesRenegotiation?: boolean
  readonly refusesResumption?: boolean
  /** Files and directories. If absent or empty, revocation is not checked. */
  readonly revocationLists?: readonly string[] | undefined
  /** The certificates for SNI, by lower-case host name. */
  readonly hosts?: ReadonlyMap<string, HostFiles> | undefined
}

type HostFiles = Pick<TlsConfig, 'certFile' | 'keyFile'>

type TlsValues<Group extends TlsGroup> = ValuesOf<ReturnType<typeof tlsSettings<Group>>>

/** The settings of a group. `aliases`: other names of the group. */
export function tlsSettings<Name extends TlsGroup>(name: Name, aliases: readonly string[] = []) {
  const { key } = GROUPS[name]
  const isFirst = name === 'clientTls'
  const named = (option: string): Named => {
    const others = aliases.map((group) => `${group}.${option}`)
    const environment = VARIABLES[name]?.[option]
    return {
      key: `${key}.${option}`,
      ...(isFirst ? {} : { sameAs: GROUPS.clientTls.key }),
      ...(others.length === 0 ? {} : { aliases: others }),
      ...(environment === undefined ? {} : { environment }),
    }
  }
  return prefixed(name, {
    ...fileSettings(named),
    ...inlineSettings(named),
    ...ruleSettings(named),
    ...handshakeSettings(named),
  })
}

type Named = Pick<Setting<unknown>, 'aliases' | 'environment' | 'sameAs'> & { readonly key: string }

function fileSettings(named: (option: string) => Named) {
  const file = (what: string) => text('a file name', `/etc/warren/${what}.pem`)
  return {
    CertFile: optional({
      ...named('certfile'),
      type: file('server'),
      defaultText: 'none; a TLS listener needs one',
      text: 'The server certificate and any intermediate certificates (PEM). A changed file is reloaded without a restart.',
    }),
    KeyFile: optional({
      ...named('keyfile'),
      type: file('server-key'),
      defaultText: 'the certificate file',
      text: 'The private key (PEM) of the server certificate.',
    }),
    DhFile: optional({
      ...named('dhfile'),
      type: file('dh'),
      isLenient: true,
      text: 'The Diffie-Hellman parameters (PEM). Without them, only the DHE suites in `ciphers` are available, with well-known parameters.',
    }),
    Dh: optional({
      ...named('dh'),
      type: DH_PARAMETERS,
      isLenient: true,
      text: 'Replaces `dhfile`. In `advanced.config`, a binary.',
    }),
    Password: optional({
      ...named('password'),
      type: text('a password', 'secret'),
      defaultText: 'none, the key is not encrypted',
      text: 'Password of the private key.',
      isSecret: true,
    }),
    CaCertFile: optional({
      ...named('cacertfile'),
      type: file('ca'),
      defaultText: 'none; verify_peer needs one',
      text: 'The CA certificates (PEM) that client certificates are verified against. For the HTTP API and the metrics the default is the CAs of the operating system and of Node.js.',
    }),
  }
}

function ruleSettings(named: (option: string) => Named) {
  return {
    Verify: single({
      ...named('verify'),
      type: oneOf(VERIFY, 'verify_none'),
      default: 'verifyNone' as const,
      defaultText: '`verify_none`',
      text: 'With verify_peer, clients are asked for a certificate, which must be issued by a trusted CA.',
    }),
    NeedsCertificate: optional({
      ...named('fail_if_no_peer_cert'),
      type: BOOLEAN,
      defaultText: '`true`',
      text: 'With verify_peer: whether a client without a certificate is refused. `true` without verify_peer prevents the start.',
    }),
    Depth: single({
      ...named('depth'),
      type: wholeNumber(0, DEPTH_MAX, 1),
      default: DEPTH,
      text: "The maximum number of intermediate CAs in a client's certificate chain.",
    }),
    Versions: family({
      ...named('versions'),
      memberName: 'number',
      type: oneOf(VERSIONS, 'TLSv1.2'),
      defaultText: 'tlsv1.3 and tlsv1.2',
      text: `The enabled TLS versions: \`${named('versions').key}.1 = tlsv1.3\`. Versions before 1.2 are ignored with a warning.`,
    }),
    Ciphers: family({
      ...named('ciphers'),
      memberName: 'number',
      type: text('the name of a cipher suite, as `ctl cipher_suites` lists them', 'ECDHE-RSA-AES256-GCM-SHA384'),
      defaultText: 'the defaults of Node.js',
      text: 'The enabled cipher suites, by their OpenSSL or IANA names. An unsupported one is ignored with a warning.',
    }),
    HonorsCipherOrder: single({
      ...named('honor_cipher_order'),
      type: BOOLEAN,
      default: true,
      text: "Whether the server's order of cipher suites takes precedence over the client's.",
    }),
  }
}

function handshakeSettings(named: (option: string) => Named) {
  return {
    Renegotiation: single({
      ...named('client_renegotiation'),
      type: BOOLEAN,
      default: true,
      text: 'Whether a TLS 1.2 client may renegotiate. Node.js allows at most three times in ten minutes.',
    }),
    Resumption: single({
      ...named('reuse_sessions'),
      type: BOOLEAN,
      default: true,
      text: 'Whether a client may resume an earlier TLS session, with a session ticket.',
    }),
    Revocation: single({
      ...named('crl_check'),
      type: oneOf(REVOCATION, 'all' as never),
      default: 'none' as const,
      defaultText: '`false`',
      text: "With verify_peer: whether revoked client certificates are rejected. `true` and `peer` need a revocation list from every CA in the client's chain.",
    }),
    RevocationLists: family({
      ...named('crl_sources'),
      memberName: 'number.path',
      type: text('a file or a directory', '/etc/warren/crl'),
      text: `The revocation lists (PEM): \`${named('crl_sources').key}.1.path = /etc/warren/crl\`. Changed files are reloaded without a restart.`,
    }),
    Hosts: family({
      ...named('sni_hosts'),
      memberName: 'host.certfile',
      type: text('a file name', '/etc/warren/other.pem'),
      text: `Certificates for other server names (SNI): \`${named('sni_hosts').key}.mq.example.org.certfile = /etc/warren/mq.pem\`, and \`...keyfile\`. RabbitMQ's form in \`advanced.config\` works too.`,
    }),
  }
}

export interface TlsDependencies {
  /** Resolves a relative path. */
  readonly absolute: (file: string) => string
  /** Reads the file that `key` names, or adds a warning. Only listeners need it. */
  readonly readText?: (key: string, file: string | undefined) => string | undefined
  /** See `Config.notices`. Only listeners need it. */
  readonly notices?: string[]
  readonly problems: string[]
  readonly warnings: string[]
}

/** Whether the group names a certificate or a private key. */
export function hasIdentity<Group extends TlsGroup>(name: Group, given: TlsValues<Group>): boolean {
  const group: TlsGroup = name
  const values = given as TlsValues<TlsGroup> // Only the fields of this group are read.
  const fields = ['CertFile', 'KeyFile', 'Certificates', 'Key'] as const
  return fields.some((field) => values[`${group}${field}`] !== undefined)
}

/**
 * The TLS configuration of an enabled listener. Reports a problem and returns undefined if it has no certificate.
 * `owner` is the group that supplies the certificate and its key, and `asked` is the key that enabled the listener.
 */
export function tlsOf<Group extends TlsGroup>(
  name: Group,
  given: TlsValues<Group>,
  dependencies: TlsDependencies,
  { owner = name, asked = GROUPS[name].asked }: { readonly owner?: TlsGroup; readonly asked?: string | undefined } = {},
): TlsConfig | undefined {
  const group: TlsGroup = name
  const values = given as TlsValues<TlsGroup> // Only the fields of this group and of the owner are read.
  const { absolute, problems, notices } = dependencies
  const { key } = GROUPS[group]
  const [inlineCertificates, inlineKey] = [values[`${owner}Certificates`], values[`${owner}Key`]]
  const path = (file: string | undefined): string | undefined => (file === undefined ? undefined : absolute(file))
  const certFile = inlineCertificates ? `${GROUPS[owner].key}.cert` : path(values[`${owner}CertFile`])
  const keyFile = inlineKey ? `${GROUPS[owner].key}.key` : path(values[`${owner}KeyFile`] ?? values[`${owner}CertFile`])
  if (certFile === undefined || keyFile === undefined) {
    problems.push(`${asked} needs ${key}.certfile, and ${key}.keyfile unless the key is in the same file`)
    return undefined
  }
  const asksCertificate = values[`${group}Verify`] === 'verifyPeer'
  // The owner's CA file may complete the chain of the certificate, but never decides which clients are trusted.
  const caCertFile = values[`${group}CaCertFile`] ?? (asksCertificate ? undefined : values[`${owner}CaCertFile`])
  const needsCertificate = values[`${group}NeedsCertificate`]
  if (asksCertificate && needsCertificate === undefined)
    notices?.push(
      `${key}.verify = verify_peer refuses clients without a certificate. To accept them, set ${key}.fail_if_no_peer_cert = false`,
    )
  // Erlang refuses this combination too. Ignoring it would accept every client that the operator wants to keep out.
  if (!asksCertificate && needsCertificate === true)
    problems.push(
      `${key}.fail_if_no_peer_cert = true needs ${key}.verify = verify_peer. To accept clients without a certificate, set it to false`,
    )
  // An operator who leaves the certificate to `ssl_options` expects its CAs too, and not the system's.
  const mayTrustSystem = (group === 'https' || group === 'metricsTls') && owner === group
  if (asksCertificate && caCertFile === undefined && !mayTrustSystem) {
    // A certificate can authenticate a user, so trusting the system's CAs would admit any holder of a public
    // certificate.
    problems.push(`${key}.verify = verify_peer needs ${key}.cacertfile`)
  }
  const ciphers = ciphersOf(key, [...(values[`${group}Ciphers`]?.values() ?? [])], dependencies)
  const dhParameters =
    values[`${group}Dh`] ??
    dhParametersOf(`${key}.dhfile`, values[`${group}DhFile`], dependencies) ??
    (ciphers?.some((name) => /^DHE-/i.test(name)) === true ? 'auto' : undefined)
  return Object.freeze({
    certFile,
    keyFile,
    inlineCertificates,
    inlineKey,
    password: values[`${owner}Password`],
    caCertFile: path(caCertFile),
    asksCertificate,
    needsCertificate: asksCertificate && (needsCertificate ?? true),
    depth: values[`${group}Depth`],
    ...versionsOf(key, [...(values[`${group}Versions`]?.values() ?? [])], dependencies),
    ciphers,
    honorsCipherOrder: values[`${group}HonorsCipherOrder`],
    dhParameters,
    refusesRenegotiation: !values[`${group}Renegotiation`],
    refusesResumption: !values[`${group}Resumption`],
    revocationLists: asksCertificate
      ? revocationListsOf(key, values[`${group}Revocation`], values[`${group}RevocationLists`], dependencies)
      : [],
    hosts: hostsOf(key, values[`${group}Hosts`] ?? new Map(), dependencies),
  })
}

/** A listener is safe without the DHE cipher suites, so an unusable file does not prevent the start. */
function dhParametersOf(
  key: string,
  file: string | undefined,
  { readText, warnings }: TlsDependencies,
): string | undefined {
  const dhparam = readText?.(key, file)
  if (dhparam === undefined) return undefined
  try {
    if (!dhparam.includes('DH PARAMETERS-----')) throw new Error('the file has no DH parameters in PEM format')
    createSecureContext({ dhparam })
    return dhparam
  } catch (error) {
    warnings.push(`${key} is ignored: ${file}: ${errorMessage(error)}`)
    return undefined
  }
}

export function revocationListsOf(
  key: string,
  check: (typeof REVOCATION)[keyof typeof REVOCATION],
  members: FamilyValue<string>,
  { absolute, problems, warnings }: TlsDependencies,
): readonly string[] {
  if (check === 'none') return []
  const sources = [...(members ?? [])]
  const given = sources.filter(([name]) => name.endsWith('path'))
  // Ignoring such a source would admit the certificates that only its lists revoke.
  if (sources.some(([name, value]) => !name.endsWith('path') && value === 'http')) {
    problems.push(
      `${key}.crl_sources: fetching revocation lists over HTTP is not supported. Download them to a directory`,
    )
  }
  if (given.length === 0 && check === 'all')
    problems.push(`${key}.crl_check needs ${key}.crl_sources.1.path: a file or a directory with revocation lists`)
  if (given.length > 0 && check === 'whereKnown')
    warnings.push(
      `${key}.crl_check = best_effort: peers whose CA has no revocation list in crl_sources are also rejected`,
    )
  return given.map(([, path]) => absolute(path))
}

/** `mq.example.org.certfile`: the last part is the option. */
function hostsOf(
  key: string,
  given: ReadonlyMap<string, string>,
  { absolute, problems }: TlsDependencies,
): ReadonlyMap<string, HostFiles> {
  const hosts = new Map<string, HostFiles>()
  for (const [name, file] of given) {
    const [, host = '', option] = /^(.+)\.(\w+)$/.exec(name) ?? []
    if (option === 'certfile')
      hosts.set(host.toLowerCase(), {
        certFile: absolute(file),
        keyFile: absolute(given.get(`${host}.keyfile`) ?? file),
      })
    else if (option !== 'keyfile' || !given.has(`${host}.certfile`))
      problems.push(`${key}.sni_hosts.${name}: expected ${key}.sni_hosts.HOST.certfile, and optionally .keyfile`)
  }
  return hosts
}

export function versionsOf(
  key: string,
  asked: readonly (TlsVersion | 'old')[],
  { problems, warnings }: TlsDependencies,
): Pick<TlsConfig, 'minVersion' | 'maxVersion'> {
  const supported = asked.filter((version) => version !== 'old').toSorted()
  if (asked.length > 0 && supported.length === 0) {
    problems.push(`${key}.versions: none of these versions is supported. Use tlsv1.3, tlsv1.2 or both`)
  } else if (supported.length < asked.length) {
    warnings.push(`${key}.versions: TLS versions before 1.2 are not supported; peers that need them cannot connect`)
  }
  return { minVersion: supported[0] ?? 'TLSv1.2', maxVersion: supported.at(-1) ?? 'TLSv1.3' }
}

export function ciphersOf(
  key: string,
  asked: readonly string[],
  { problems, warnings }: TlsDependencies,
): readonly string[] | undefined {
  if (asked.length === 0) return undefined
  const all = new Set(getCiphers())
  const hasCipher = (name: string): boolean => all.has(name.toLowerCase()) || isDheSuite(name)
  const known = asked.map(opensslName).filter(hasCipher)
  const unknown = asked.filter((name) => !hasCipher(opensslName(name))).join(', ')
  if (known.length === 0)
    problems.push(`${key}.ciphers: none of these cipher suites is supported: ${unknown}. See ctl cipher_suites`)
  else if (unknown !== '') warnings.push(`${key}.ciphers: unsupported cipher suites ignored: ${unknown}`)
  return known
}

/** Translates the IANA name of a TLS 1.2 suite, such as TLS_RSA_WITH_AES_128_CBC_SHA. Other names are unchanged. */
function opensslName(name: string): string {
  const [, exchange, cipher] = /^TLS_(\w+)_WITH_(\w+)$/.exec(name) ?? []
  if (cipher === undefined) return name
  const short = cipher
    .replace(/^(AES|ARIA|CAMELLIA)_/, '$1')
    .replace('_CBC', '')
    .replace('CCM_8', 'CCM8')
    .replace('POLY1305_SHA256', 'POLY1305')
  return (exchange === 'RSA' ? short : `${exchange}_${short}`).replaceAll('_', '-')
}

/** `getCiphers` omits these suites, although they work. */
function isDheSuite(name: string): boolean {
  if (!/^DHE-RSA-[\w-]+$/.test(name)) return false
  try {
    createSecureContext({ ciphers: name })
    return true
  } catch {
    return false // OpenSSL does not know the name.
  }
}
