import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { advanced, config, warnings } from '../../test-support/config-fixture.ts'
import { settingsTable } from '../schema.ts'
import { SettingReader } from '../setting-source.ts'
import { HAZARDS } from '../unsupported-keys.ts'
import { DIFFERENCES } from './ignored-keys.ts'
import { knownKeys } from './known-keys.ts'

/** The ignored keys that make no difference, by the reason. */
const WITHOUT_DIFFERENCE: Record<string, readonly RegExp[]> = {
  'tunes the Erlang VM or its processes': [
    /^(?:background_gc_|sysmon_handler\.|erlang\.|socket_writer\.|credentials_obfuscation\.|channel_interceptor\.)/,
    /^sole_connection\./,
    /^(?:hipe_compile|default_worker_pool_size|memory_monitor_interval|cluster_keepalive_interval|collect_statistics)$/,
    /^log\.(?:error_logger_format_depth|summarize_process_state)$/,
    /(?:delegate_count|db_cache_multiplier|cache_module|use_file_handle_cache|vhost_restart_strategy)$/,
    /tcp_listen_options\.(?:buffer|delay_send|exit_on_close|\w+_watermark|send_timeout_close)$/,
    /\.(?:backlog|inactivity_timeout|shutdown_timeout|bypass_pem_cache|log_alert|log_level)$/,
  ],
  "tunes RabbitMQ's storage or flow control": [
    /^(?:raft|quorum_queue)\.(?:wal_|segment_|snapshot_|compute_|compress_|commands_|max_append_)/,
    /^(?:metadata_store\.|queue_index_|message_store_|mirroring_sync_batch_size|vm_memory_high_watermark_paging_ratio)/,
    /^stream\.(?:read_ahead|credits_)|^shovel\.local\.max_credit$/,
    /^federation\..*(?:shutdown\.|connection_close_timeout)/,
  ],
  'belongs to a feature that is refused, or reported as missing': [
    /^(?:aws|definitions\.tls|tracing)\./,
    /^(?:shovel\.delete_after_duration_floor|ssl_allow_poodle_attack)$/,
  ],
  'has no effect in RabbitMQ 4.2 either': [
    /^(?:stream\.ssl_cert_login|amqp1_0\.protocol_strict_mode|deprecated_features\.permit\.\$)$/,
    /^log\.(?:mirroring|upgrade)\./,
    // The list of known keys has every TLS option in every group.
    /(?:ssl_options|ssl_opts|https|^web_\w+\.ssl)\.(?:compress|\w+_timeout|ip|port|listener|max_\w+|peer_verification)$/,
    /\.(?:sni|reuse_session|ssl\.listener)$/,
  ],
  'tunes a TLS handshake, or applies only to a TLS server': [
    /^(?:auth_\w+|amqp\d*_client|log\.syslog)\..*\.(?:dh|dhfile|fail_if_no_peer_cert|honor_\w+|client_renegotiation|reuse_sessions)$/,
    /\.honor_ecc_order$/,
  ],
  'only empties a group': [/(?:ssl_options|ssl_opts|tcp_listen_options)$/],
  'a WebSocket connection has one request': [/cowboy_opts\.max_keepalive$/],
  'the console stores no password in the browser': [/^management\.credential_encryption_secret$/],
}

test('outside peer discovery, every ignored key is refused, reported with its consequence, or makes no difference', () => {
  const reader = new SettingReader(settingsTable('host'), { problems: [], warnings: [] }, ok)
  const keys = knownKeys().filter((key) => !key.startsWith('cluster_formation.'))
  reader.fromFile(keys.map((key) => ({ key, value: '7', place: '' })))
  const patterns = [...HAZARDS, ...DIFFERENCES].map(({ key }) => key).concat(...Object.values(WITHOUT_DIFFERENCE))
  const unexplained = reader.ignored.filter(({ key }) => !patterns.some((pattern) => pattern.test(key)))
  expect(unexplained.map(({ key }) => key)).toEqual([])
})

test('a key that makes a difference is named in a warning of its own, even among many of its group', () => {
  const tuning = ['wal_max_entries', 'wal_max_batch_size', 'wal_max_size_bytes', 'segment_max_entries']
  expect(warnings([...tuning.map((name) => `raft.${name} = 9`), 'raft.data_dir = /fast'].join('\n'))).toEqual([
    expect.stringMatching(/: raft\.\* \(4\)$/),
    expect.stringContaining('raft.data_dir. All data is in the data directory'),
  ])
})

test("an ignored option of the console's resource server is not dropped silently", () => {
  const key = 'management.oauth_resource_servers.1.oauth_clientid'
  expect(warnings(`${key} = console`)).toEqual([expect.stringContaining(key)])
})

test.each([
  '{rabbit, [{tcp_listen_options, [binary, {raw, 6, 4, <<0, 0, 0, 9>>}, {keepalive, true}]}]}',
  '{rabbit, [{tcp_listen_options, [binary, {packet, raw}, {linger, {true, 0}}, {nodelay, true}]}]}',
  '{rabbit, [{password_hashing_module, rabbit_password_hashing_md5}]}',
  '{rabbit, [{tcp_listen_options, none}]}, {amqp_client, [{ssl_options, [{certfile, "/missing.pem"}]}]}',
  '{amqp_client, [{ssl_options, []}]}, {rabbitmq_shovel, [{topology, []}]}',
  '{amqp_client, [{ssl_options, [{server_name_indication, disable}, {customize_hostname_check, [{match_fun, fun m:f/2}]}]}]}',
  '{rabbitmq_web_stomp, [{cowboy_opts, [{max_keepalive, 10}, {idle_timeout, infinity}]}]}',
  '{rabbitmq_web_stomp, [{cowboy_opts, [{max_headers, 0}, {max_request_line_length, 9999999999}]}]}',
  '{rabbitmq_prometheus, [{tcp_config, [{cowboy_opts, [{idle_timeout, 0}, {max_keepalive, 0}]}]}]}',
])('a node still starts with %s', (terms) => {
  expect(() => config(advanced(terms))).not.toThrow()
})

test.each(['{verify_fun, {m, f}}', '{crl_check, true}', "{versions, ['tlsv1.1']}"])(
  'the unsupported TLS option %s stops AMQP 1.0 shovels with TLS, but not the node',
  (option) => {
    const { linkTls } = config(advanced(`{amqp10_client, [{ssl_options, [${option}]}]}`))
    expect(linkTls.amqp10).toEqual({ ok: false, error: expect.stringContaining('amqp10_client.ssl_options.') })
    expect(linkTls.amqp091.ok).toBe(true)
  },
)

test.each([
  'log.file.rotation.date = daily',
  'log.syslog.port = high',
  'node_tags = x',
  'motd_file = /missing',
  'tcp_listen_options.tos = 999',
  'mqtt.tcp_listen_options.sndbuf = 4096',
  'quorum_queue.member_placement_tag = absent',
  'inet_dist_listen_min = 30000',
  'ssl_options.dhfile = /etc/rabbitmq/rabbitmq.conf',
])('%s is named in a warning, and does not prevent the start', (line) => {
  const listeners = 'mqtt.listeners.ssl.1 = 8883\nssl_options.certfile = /a.pem\n'
  expect(warnings(listeners + line)).toEqual([expect.stringContaining(line.split(' ')[0])])
})

test.each([
  ['node_tags.az = west\nquorum_queue.member_placement_tag = az', { zone: 'west' }],
  ['node.zone = east\nnode_tags.az = west\nquorum_queue.member_placement_tag = az', { zone: 'east' }],
  ['http_dispatch.access_log_dir = a\nmanagement.http_log_dir = b', { httpLogDirectory: '/srv/a' }],
  ['tcp_listen_options.send_timeout = 500', { amqpSocket: { resets: true, sendTimeoutMs: 500 } }],
  ['tcp_listen_options.linger.on = false', { amqpSocket: { resets: false } }],
  ['deprecated_features.permit.management_metrics_collection = false', { httpAnswers: { recordsHistory: false } }],
  ['auth_ldap.ssl_options.hostname_verification = wildcard', { ldap: { tls: { verifies: true } } }],
  ['inet_dist_listen_min = 25672\nssl_options.secure_renegotiate = true', { clusterPort: 25_672 }],
])('%j applies without a warning', (file, expected) => {
  expect(config(file)).toMatchObject({ ...expected, warnings: [] })
})

test('a raw socket option does not hide the other options', () => {
  const options = '[binary, {raw, 6, 4, <<0, 0, 0, 9>>}, {keepalive, true}, {linger, {true, 5}}]'
  const given = config(advanced(`{rabbit, [{tcp_listen_options, ${options}}]}`))
  expect(given.amqpSocket).toMatchObject({ keepsAlive: true, resets: false })
  expect(given.warnings).toContainEqual(expect.stringContaining('tcp_listen_options.raw'))
})

const TLS_LISTENER = 'listeners.ssl.1 = 5671\nssl_options.certfile = /a.pem\n'

test.each(['cert', 'key.RSAPrivateKey', 'dh'])('an unusable inline %s is reported, and the files apply', (option) => {
  const given = config(`${TLS_LISTENER}ssl_options.${option} = MIIBhush`)
  expect(given.clientTls).toMatchObject({ certFile: '/a.pem', keyFile: '/a.pem', dhParameters: undefined })
  expect(given.warnings).toEqual([expect.stringContaining(`ssl_options.${option} = `)])
})

test('the warning about an inline key does not show the key', () => {
  const terms = "{amqp_client, [{ssl_options, [{key, {'RSAPrivateKey', <<48, 1>>}}]}]}"
  expect(warnings(advanced(terms))).toEqual([expect.stringContaining('ssl_options.key = <secret>')])
})
