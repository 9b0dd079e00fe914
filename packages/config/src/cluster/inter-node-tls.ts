/** Inter-node TLS, which is on once its files are configured. The options are named like those of RabbitMQ's `ssl_dist_optfile`. */
import { fail, ok } from '@warren/kernel'
import type { TlsFiles } from '@warren/rpc'
import { optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, type SettingType, text } from '../values/setting-type.ts'

const VERIFY: SettingType<'verify_peer'> = {
  right: 'verify_peer',
  example: 'verify_peer',
  parse(value) {
    if (value === 'verify_peer') return ok(value)
    return fail(value === 'verify_none' ? 'nodes always verify each other' : 'unknown value')
  },
}

export const INTER_NODE_TLS_SETTINGS = {
  tlsCaCertFile: optional({
    key: 'cluster.ssl_options.cacertfile',
    type: text('a file name', '/etc/warren/ca.pem'),
    defaultText: 'no inter-node TLS',
    text: 'The only CA certificates (PEM) that the nodes trust. Setting `cacertfile`, `certfile` and `keyfile` makes TLS mandatory for other nodes and ctl; set all three or none.',
    flag: '--cluster-tls-cacertfile <file>',
    environment: ['WARREN_CLUSTER_TLS_CACERTFILE'],
  }),
  tlsCertFile: optional({
    key: 'cluster.ssl_options.certfile',
    type: text('a file name', '/etc/warren/node.pem'),
    defaultText: 'no inter-node TLS',
    text: "This node's certificate (PEM), followed by any intermediate certificates. Its subjectAltName must contain the host of the node name. An extendedKeyUsage must have both serverAuth and clientAuth.",
    flag: '--cluster-tls-certfile <file>',
    environment: ['WARREN_CLUSTER_TLS_CERTFILE'],
  }),
  tlsKeyFile: optional({
    key: 'cluster.ssl_options.keyfile',
    type: text('a file name', '/etc/warren/node-key.pem'),
    defaultText: 'no inter-node TLS',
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
    text: 'For switching inter-node TLS on or off node by node. With `allow` and `prefer` the node also accepts unencrypted connections that know the cookie. With `allow` its own connections are unencrypted.',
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

/** The mode that applies, or undefined if TLS is off. */
export function tlsModeOf({ tlsCertFile, tlsMode = 'require' }: TlsValues): TlsFiles['mode'] {
  return tlsCertFile === undefined ? undefined : tlsMode
}

/** Returns undefined if TLS is off. `absolute` resolves a relative path. */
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
