import { expect, test } from 'vitest'
import { advanced, type Given, problems } from '../test-support/config-fixture.ts'

const TLS = '{ssl_listeners, [5671]}, {ssl_options, [{certfile, "/a.pem"}'
const TLS_LINES = 'listeners.ssl.1 = 5671\nssl_options.certfile = /a.pem'

function flags(text: string): Given {
  return { environment: { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: text } }
}

test.each<[string, Given | string]>([
  ['definitions.import_backend', 'definitions.import_backend = https'],
  ['rabbit.definitions.url', advanced('{rabbit, [{definitions, [{url, "https://localhost/d.json"}]}]}')],
  ['trust_store.directory', `${TLS_LINES}\ntrust_store.directory = /trusted`],
  ['rabbitmq_trust_store.directory', advanced('{rabbitmq_trust_store, [{directory, "/trusted"}]}', TLS_LINES)],
  ['rabbit.ssl_options.verify_fun', advanced(`{rabbit, [${TLS}, {verify_fun, {fun m:f/3, []}}]}]}`)],
  ['rabbit.ssl_options.cacerts', advanced(`{rabbit, [${TLS}, {cacerts, [<<48, 130>>]}]}]}`)],
  ['rabbit.tcp_listen_options.ip', flags('-rabbit tcp_listen_options [binary,{ip,{127,0,0,1}}]')],
  ['amqp_client.ssl_options.verify_fun', advanced('{amqp_client, [{ssl_options, [{verify_fun, {fun m:f/3, []}}]}]}')],
  ['amqp_client.ssl_options.partial_chain', advanced('{amqp_client, [{ssl_options, [{partial_chain, fun m:f/1}]}]}')],
  ['ssl_options.peer_verification', `${TLS_LINES}\nssl_options.peer_verification = verify_peer`],
  ['-proto_dist', flags('-pa /ssl -proto_dist inet_tls')],
  ['-config', flags('-config /etc/other')],
  ['prevent_startup_if_node_was_reset', 'prevent_startup_if_node_was_reset = true'],
])('%s restricts something and is not implemented, so it refuses the start', (name, given) => {
  expect(problems(given)).toEqual([expect.stringContaining(`: ${name} is not supported, and ignoring it would `)])
})

test.each<Given | string>([
  'definitions.import_backend = local_filesystem',
  'trust_store.directory = /trusted',
  'amqp_client.ssl_options.verify = verify_none',
  'prevent_startup_if_node_was_reset = false',
  'deprecated_features.permit.management_metrics_collection = true',
  'mqtt.allow_anonymous = false\nweb_mqtt.ssl.crl_check = true',
  flags('-proto_dist inet6_tcp'),
  flags('-rabbit tcp_listen_options [binary,{ip,{0,0,0,0}}]'),
  advanced('{rabbitmq_auth_backend_ldap, [{ssl_options, [{verify_fun, {m, f}}]}]}'),
])('a setting that restricts nothing in this configuration does not (%#)', (given) => {
  expect(problems(given)).toEqual([])
})

test('a TLS option for one host is not dropped', () => {
  const given = advanced(
    `{rabbit, [${TLS}, {sni_hosts, [{"a.example", [{certfile, "/b.pem"}, {verify, verify_peer}]}]}]}]}`,
  )
  expect(problems(given)).toEqual([expect.stringContaining('sni_hosts.a.example.verify')])
})
