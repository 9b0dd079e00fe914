import { describe, expect, test } from 'vitest'
import { ADVANCED, advanced, config, MAIN, problems, warnings } from '../../test-support/config-fixture.ts'

const TLS_PORT = 'listeners.ssl.1 = 5671\nssl_options.certfile = /a.pem'

/** Application, its settings, and the lines of rabbitmq.conf that mean the same. */
const SPELLINGS: readonly (readonly [string, Readonly<Record<string, string>>, string])[] = [
  [
    'rabbit',
    { heartbeat: '16#1e', frame_max: '8_192', channel_max: '10', max_message_size: '1024', proxy_protocol: 'true' },
    'heartbeat = 30\nframe_max = 8192\nchannel_max = 10\nmax_message_size = 1024\nproxy_protocol = true',
  ],
  [
    'rabbit',
    { tcp_listeners: '[5673,{"127.0.0.1",5674},{{0,0,0,0,0,0,0,1},5675,inet6},{auto,5676}]' },
    'listeners.tcp.1 = 5673\nlisteners.tcp.2 = 127.0.0.1:5674\nlisteners.tcp.3 = 0:0:0:0:0:0:0:1:5675\nlisteners.tcp.4 = 5676',
  ],
  ['rabbit', { tcp_listeners: '[]', loopback_users: '[]' }, 'listeners.tcp = none\nloopback_users = none'],
  [
    'rabbit',
    {
      default_user: '<<"app">>',
      default_permissions: '[<<"^a\\\\.">>,<<>>,<<".*">>]',
      default_user_tags: '[monitoring]',
      loopback_users: '[<<"a.b">>]',
    },
    `default_user = app\ndefault_permissions.configure = ^a\\.\ndefault_permissions.write = ''
     default_user_tags.monitoring = true\nloopback_users.a\\.b = true`,
  ],
  [
    'rabbit',
    { vm_memory_high_watermark: '{absolute,"2GB"}', disk_free_limit: '{mem_relative,1.5}', consumer_timeout: 'false' },
    'vm_memory_high_watermark.absolute = 2GB\ndisk_free_limit.relative = 1.5\nconsumer_timeout = infinity',
  ],
  [
    'rabbit',
    {
      cluster_nodes: "{['a@x','b@y'],ram}",
      cluster_formation: '[{discovery_retry_limit,3}]',
      cluster_partition_handling: "{pause_if_all_down,['a@x'],autoheal}",
    },
    `cluster_formation.classic_config.nodes.1 = a@x\ncluster_formation.classic_config.nodes.2 = b@y
     cluster_formation.node_type = ram\ncluster_formation.discovery_retry_limit = 3
     cluster_partition_handling = pause_if_all_down\ncluster_partition_handling.pause_if_all_down.nodes.1 = a@x
     cluster_partition_handling.pause_if_all_down.recover = autoheal`,
  ],
  [
    'rabbit',
    {
      cluster_formation: '[{peer_discovery_backend,rabbit_peer_discovery_dns},{peer_discovery_dns,[{hostname,"mq"}]}]',
    },
    'cluster_formation.peer_discovery_backend = dns\ncluster_formation.dns.hostname = mq',
  ],
  [
    'rabbit',
    {
      log: '[{console,[{enabled,true},{level,error},{formatter,{rabbit_logger_json_fmt,#{}}}]},{file,[{file,false}]},{categories,[{queue,[{level,debug}]}]}]',
      definitions: '[{import_backend,rabbit_definitions_import_local_filesystem},{local_path,"/d.json"}]',
    },
    'log.console.level = error\nlog.console.formatter = json\nlog.file = false\nlog.queue.level = debug\nload_definitions = /d.json',
  ],
  [
    'rabbit',
    { auth_backends: '[{rabbit_auth_backend_http,rabbit_auth_backend_internal},rabbit_auth_backend_internal]' },
    'auth_backends.1.authn = http\nauth_backends.1.authz = internal\nauth_backends.2 = internal',
  ],
  [
    'rabbit',
    {
      ssl_listeners: '[5671]',
      ssl_options: `[{certfile,"/a.pem"},{versions,['tlsv1.3','tlsv1.2']},{ciphers,[{ecdhe_rsa,aes_256_gcm,aead,sha384},#{key_exchange=>any,cipher=>aes_128_gcm,mac=>aead,prf=>sha256}]}]`,
    },
    `${TLS_PORT}\nssl_options.ciphers.1 = ECDHE-RSA-AES256-GCM-SHA384\nssl_options.ciphers.2 = TLS_AES_128_GCM_SHA256
     ssl_options.versions.1 = tlsv1.3\nssl_options.versions.2 = tlsv1.2`,
  ],
  [
    'rabbit',
    {
      cluster_queue_limit: '5',
      quorum_queues_enabled: 'false',
      default_consumer_prefetch: '{false,250}',
      runtime_parameters: '[{limits,[{<<"shovel">>,2}]}]',
      credential_validator: '[{validation_backend,rabbit_credential_validator_min_password_length},{min_length,3}]',
      default_limits: '[{vhosts,[{<<"a">>,[{<<"pattern">>,"^t"},{<<"max_queues">>,9}]}]}]',
      default_policies: '[{operator,[{<<"a">>,[{<<"expires">>,1000},{<<"queue_version">>,2}]}]}]',
      default_users: '[{<<"m">>,[{<<"password">>,<<"s3cret">>},{<<"tags">>,[monitoring,management]}]}]',
    },
    `cluster_queue_limit = 5\nqueue_types.quorum.enabled = false\ndefault_consumer_prefetch.count = 250
     runtime_parameters.limits.shovel = 2\ncredential_validator.min_length = 3
     credential_validator.validation_backend = rabbit_credential_validator_min_password_length
     default_limits.vhosts.a.pattern = ^t\ndefault_limits.vhosts.a.max_queues = 9
     default_policies.operator.a.expires = 1s\ndefault_policies.operator.a.classic_queues.queue_version = 2
     default_users.m.password = s3cret\ndefault_users.m.tags = monitoring,management`,
  ],
  [
    'rabbitmq_auth_backend_oauth2',
    {
      resource_servers: '#{<<"a">>=>[{id,<<"shop">>},{oauth_provider_id,<<"p">>},{extra_scopes_source,<<"roles">>}]}',
      oauth_providers: '#{<<"p">>=>[{issuer,"https://localhost"},{https,[{cacertfile,"/ca.pem"}]}]}',
    },
    `auth_oauth2.resource_servers.a.id = shop\nauth_oauth2.resource_servers.a.oauth_provider_id = p
     auth_oauth2.resource_servers.a.additional_scopes_key = roles\nauth_oauth2.oauth_providers.p.issuer = https://localhost
     auth_oauth2.oauth_providers.p.https.cacertfile = /ca.pem`,
  ],
  [
    'rabbitmq_management',
    { disable_basic_auth: 'true', restrictions: '[{operator_policy_changes,[{disabled,true}]}]' },
    'management.disable_basic_auth = true\nmanagement.restrictions.operator_policy_changes.disabled = true',
  ],
  ['rabbitmq_prometheus', { authentication: '[{enabled,true}]' }, 'prometheus.authentication.enabled = true'],
  [
    'kernel',
    { net_ticktime: '20', inet_dist_listen_min: '25700', inet_dist_use_interface: '{127,0,0,1}' },
    'net_ticktime = 20\ndistribution.listener.port_range.min = 25700\ndistribution.listener.interface = 127.0.0.1',
  ],
  [
    'rabbitmq_management',
    {
      load_definitions: '"/d.json"',
      path_prefix: '"/mq"',
      http_log_dir: 'none',
      tcp_config: '[{port,8080},{ip,"127.0.0.1"},{cowboy_opts,[{idle_timeout,5000}]}]',
      cors_allow_origins: '["*"]',
      max_http_body_size: '99',
      disable_management_stats: 'true',
    },
    `load_definitions = /d.json\nmanagement.path_prefix = /mq\nmanagement.tcp.port = 8080\nmanagement.tcp.ip = 127.0.0.1
     management.tcp.idle_timeout = 5000\nmanagement.cors.allow_origins.1 = *\nmanagement.http.max_body_size = 99
     management.disable_stats = true`,
  ],
  [
    'rabbitmq_management',
    { listener: `[{port,15671},{ssl,true},{ssl_opts,[{certfile,"/a.pem"},{versions,['tlsv1.3']}]}]` },
    `management.listener.port = 15671\nmanagement.listener.ssl = true\nmanagement.ssl.certfile = /a.pem
     management.ssl.versions.1 = tlsv1.3`,
  ],
  [
    'rabbitmq_prometheus',
    { tcp_config: '[]', ssl_config: '[{port,15691},{ssl_opts,[{certfile,"/a.pem"}]}]' },
    'prometheus.tcp.port = none\nprometheus.ssl.port = 15691\nprometheus.ssl.certfile = /a.pem',
  ],
  [
    'rabbitmq_auth_backend_http',
    { http_method: 'post', user_path: '"http://localhost/u"', ssl_options: '[{cacertfile,"/ca.pem"}]' },
    'auth_http.http_method = post\nauth_http.user_path = http://localhost/u\nauth_http.ssl_options.cacertfile = /ca.pem',
  ],
  [
    'rabbitmq_auth_backend_cache',
    { cached_backend: 'rabbit_auth_backend_http', cache_ttl: '5000' },
    'auth_cache.cached_backend = http\nauth_cache.cache_ttl = 5000',
  ],
  [
    'rabbitmq_auth_backend_oauth2',
    {
      resource_server_id: '<<"mq">>',
      extra_scopes_source: '<<"roles">>',
      preferred_username_claims: '[<<"email">>]',
      scope_aliases: '#{<<"api://a.b">>=>[<<"mq.read:*/*">>,<<"mq.tag:management">>]}',
      key_config: '[{default_key,<<"k">>},{signing_keys,#{<<"k">>=>{pem_file,"/k.pem"}}},{cacertfile,"/ca.pem"}]',
    },
    `auth_oauth2.resource_server_id = mq\nauth_oauth2.additional_scopes_key = roles
     auth_oauth2.preferred_username_claims.1 = email\nauth_oauth2.scope_aliases.1.alias = api://a.b
     auth_oauth2.scope_aliases.1.scope = mq.read:*/* mq.tag:management\nauth_oauth2.default_key = k
     auth_oauth2.signing_keys.k = /k.pem\nauth_oauth2.https.cacertfile = /ca.pem`,
  ],
]

describe.each(SPELLINGS)('%s %j', (application, settings, lines) => {
  test('advanced.config and the Erlang arguments give the same configuration as rabbitmq.conf', () => {
    const expected = config(lines)
    expect(expected.warnings).toEqual([])
    const pairs = Object.entries(settings)
    expect(config(advanced(`{${application}, [${pairs.map(([name, value]) => `{${name}, ${value}}`)}]}`))).toEqual(
      expected,
    )
    const flags = pairs.map(([name, value]) => `-${application} ${name} ${value}`).join(' ')
    const environment = { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: flags }
    expect(config({ files: { [MAIN]: '' }, environment })).toEqual(expected)
  })
})

test('an Erlang setting replaces the whole setting of rabbitmq.conf, and nothing else', () => {
  const lines = `listeners.tcp.a = 1\nlog.queue.level = error\nlog.audit.dir = /audit
    cluster_formation.classic_config.nodes.1 = a@x\ncluster_formation.discovery_retry_limit = 3`
  const merged = config(advanced('{rabbit, [{tcp_listeners, [2]}, {log, []}, {cluster_formation, []}]}', lines))
  expect(merged).toMatchObject({ amqpListeners: [{ port: 2 }], auditDirectory: '/audit' })
  expect(merged.scopeLevels).toEqual({})
  expect(merged.formation).toMatchObject({ nodes: ['a@x'], retryLimit: 10 })
})

test('the classic rabbitmq.config is read as the main file', () => {
  const files = { '/etc/r.config': '%% -*- erlang -*-\n[{rabbit, [{heartbeat, 5}, {queue_index_max, 1}]}].' }
  expect(config({ files, environment: { RABBITMQ_CONFIG_FILE: '/etc/r' } })).toMatchObject({
    heartbeatSeconds: 5,
    warnings: ['RabbitMQ settings without effect on Warren: rabbit.queue_index_max'],
  })
})

test('a syntax error, a wrong structure and a wrong value each name their place', () => {
  expect(problems(advanced('{rabbit, [\n{heartbeat, 5},]}'))[0]).toContain(
    `${ADVANCED} line 2, column 16: expected a value`,
  )
  expect(problems(advanced('{rabbit, 5}'))[0]).toContain('the settings of rabbit must be a list of {name, value}')
  expect(problems(advanced('{rabbit, [{heartbeat, soon}]}'))[0]).toContain(
    `${ADVANCED}: heartbeat = "soon": not an integer`,
  )
  expect(problems(advanced('{rabbit, [{default_pass, {a, b}}]}'))[0]).toContain('rabbit.default_pass: this form')
})

test('a malformed item does not drop the rest of its group, and an empty password does not mean guest', () => {
  const listener = '{rabbitmq_management, [{listener, [{ssl, true}, {port, 15671, tcp}]}]}'
  expect(problems(advanced(listener))).toEqual([expect.stringContaining('rabbitmq_management.listener: this form')])
  expect(problems(advanced('{rabbit, [{default_pass, []}]}'))[0]).toContain('default_pass = <secret>: empty')
})

test('Erlang arguments: several pairs after one flag, quotes for a shell, the cookie, and flags for the VM', () => {
  const given = (flags: string) => ({ environment: { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: flags } })
  const flags = `+S 2:2 -setcookie SHARED -rabbit heartbeat 5 cluster_name '"two words"' tcp_listeners [1, 2]`
  expect(config(given(flags))).toMatchObject({
    heartbeatSeconds: 5,
    clusterName: 'two words',
    cookie: 'SHARED',
    amqpListeners: [{ port: 1 }, { port: 2 }],
  })
  expect(warnings(given(flags))).toEqual(['RabbitMQ settings without effect on Warren: +S'])
  expect(config(given('"-rabbit heartbeat 7"')).heartbeatSeconds).toBe(7)
  const { stream } = config(given('-rabbitmq_stream advertised_host rabbit-1.local')).protocols
  expect(stream.advertisedHost).toBe('rabbit-1.local')
  expect(warnings(given('-rabbitmq_top host rabbit-1.local'))).toEqual([
    'RabbitMQ settings without effect on Warren: rabbitmq_top.host',
  ])
  expect(problems(given('-rabbit load_definitions /d.json'))[0]).toContain(
    '-rabbit load_definitions is not an Erlang term',
  )
})

test('a list of listeners in the Erlang arguments may be in double quotes, and a password stays a string', () => {
  const given = (text: string) => config({ environment: { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: text } })
  expect(given('-rabbit tcp_listeners "[5673]"')).toEqual(given('-rabbit tcp_listeners [5673]'))
  expect(given('-rabbit default_pass "[5673]"').defaultPassword).toBe('[5673]')
})
