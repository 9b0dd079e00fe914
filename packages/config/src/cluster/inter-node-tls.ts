/**
 * Inter-node TLS. It uses the cookie as its key, or certificates once their files are configured. The options for certificates
 * are named like those of RabbitMQ's `ssl_dist_optfile`.
 */
import { fail, ok } from '@warren/kernel'
import type { TlsFiles } from '@warren/rpc'
import { optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, type SettingType, text } from '../values/setting-type.ts'

const LOOPBACK = /^(?:127\.|::1$|localhost$)/

const VERIFY: SettingType<'verify_peer'> = {
  right: 'verify_peer',
  example: 'verify_peer',
  parse(value) {
    if (value === 'verify_peer') return ok(value)
    return fail(value === 'verify_none' ? 'nodes always verify each other' : 'unknown value')
  },
}

export const INTER_NODE_TLS_SETTINGS = {
  interNodeEncryption: optional({
    key: 'cluster.encryption',
    type: BOOLEAN,
    defaultText: '`true`',
    text: 'Whether connections between machines that use no certificates are encrypted with TLS 1.3, keyed from the cookie. With `false` the node accepts unencrypted connections, and encrypts its own only for a node that requires it.',
    environment: ['WARREN_CLUSTER_ENCRYPTION'],
  }),
  tlsCaCertFile: optional({
    key: 'cluster.ssl_options.cacertfile',
    type: text('a file name', '/etc/warren/ca.pem'),
    defaultText: 'no certificates',
    text: 'The only CA certificates (PEM) that the nodes trust. Setting `cacertfile`, `certfile` and `keyfile` makes certificates mandatory for other nodes and ctl; set all three or none.',
    flag: '--cluster-tls-cacertfile <file>',
    environment: ['WARREN_CLUSTER_TLS_CACERTFILE'],
  }),
  tlsCertFile: optional({
    key: 'cluster.ssl_options.certfile',
    type: text('a file name', '/etc/warren/node.pem'),
    defaultText: 'no certificates',
    text: "This node's certificate (PEM), followed by any intermediate certificates. Its subjectAltName must contain the host of the node name. An extendedKeyUsage must have both serverAuth and clientAuth.",
    flag: '--cluster-tls-certfile <file>',
    environment: ['WARREN_CLUSTER_TLS_CERTFILE'],
  }),
  tlsKeyFile: optional({
    key: 'cluster.ssl_options.keyfile',
    type: text('a file name', '/etc/warren/node-key.pem'),
    defaultText: 'no certificates',
    text: "Private key (PEM) of this node's certificate.",
    flag: '--cluster-tls-keyfile <file>',
    environment: ['WARREN_CLUSTER_TLS_KEYFILE'],
  }),
  tlsPassword: optional({
    key: 'cluster.ssl_options.password',
    type: text('a password', 'secret'),
    text: 'Password of the private key.',
    environment: ['WARREN_CLUSTER_TLS_PASSWORD'],
    isSecret: true,
  }),
  tlsMode: optional<NonNullable<TlsFiles['mode']>>({
    key: 'cluster.ssl_options.mode',
    type: oneOf({ require: 'require', prefer: 'prefer', allow: 'allow' }, 'require'),
    defaultText: '`require` if the files are set',
    text: 'For switching to or from certificates node by node. With `allow` and `prefer` the node also accepts connections that have only the cookie. With `allow` its own connections use only the cookie.',
  }),
  tlsVerify: single({
    key: 'cluster.ssl_options.verify',
    type: VERIFY,
    default: 'verify_peer' as const,
    text: "Both ends of an inter-node connection present a certificate and verify the peer's. verify_none is not supported.",
  }),
  tlsVerifyHostname: single({
    key: 'cluster.ssl_options.verify_hostname',
    type: BOOLEAN,
    default: true,
    text: "Whether a node's certificate must match the host in its name. With `false`, any certificate from a trusted CA is accepted, so all nodes can share one.",
  }),
}

type TlsValues = ValuesOf<typeof INTER_NODE_TLS_SETTINGS>

/** The values that apply, for settings whose default depends on others. There is no mode without certificates. */
export function effectiveTlsValues({ tlsCertFile, tlsMode = 'require', interNodeEncryption = true }: TlsValues) {
  return { tlsMode: tlsCertFile === undefined ? undefined : tlsMode, interNodeEncryption }
}

/** Adds a notice if the default changes how other machines reach the node. */
export function encryptsInterNode(
  values: TlsValues & { readonly clusterHost: string | undefined },
  notices: string[],
): boolean {
  if (values.interNodeEncryption !== undefined) return values.interNodeEncryption
  if (effectiveTlsValues(values).tlsMode !== 'require' && !LOOPBACK.test(values.clusterHost ?? ''))
    notices.push(
      'connections from other machines to the inter-node port must be encrypted with the cookie. ' +
        'To allow unencrypted connections, set cluster.encryption = false',
    )
  return true
}

/** Returns undefined without certificates. `absolute` resolves a relative path. */
export function interNodeTlsOf(
  values: TlsValues,
  absolute: (file: string) => string,
  problems: string[],
): TlsFiles | undefined {
  const { tlsCaCertFile, tlsCertFile, tlsKeyFile, tlsPassword: password, tlsVerifyHostname: checksHost } = values
  if (tlsCaCertFile !== undefined && tlsCertFile !== undefined && tlsKeyFile !== undefined) {
    const [caCertFile, certFile, keyFile] = [absolute(tlsCaCertFile), absolute(tlsCertFile), absolute(tlsKeyFile)]
    return Object.freeze({
      caCertFile,
      certFile,
      keyFile,
      password,
      checksHost,
      ...(values.tlsMode !== undefined && { mode: values.tlsMode }),
    })
  }
  const files = { cacertfile: tlsCaCertFile, certfile: tlsCertFile, keyfile: tlsKeyFile }
  const missing = Object.entries(files).flatMap(([key, file]) => (file === undefined ? [key] : []))
  if (missing.length === 3 && password === undefined && values.tlsMode === undefined) return undefined
  const names = missing.map((key) => `cluster.ssl_options.${key}`).join(' and ')
  problems.push(
    `TLS between nodes: ${names} missing. Set cacertfile, certfile and keyfile, or none of cluster.ssl_options`,
  )
  return undefined
}
