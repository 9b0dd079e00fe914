import { describe, expect, test } from 'vitest'
import { config, MAIN, problems, warnings } from '../../test-support/config-fixture.ts'

describe('keys of rabbitmq.conf', () => {
  test('what a node has is obeyed, what it does anyway is taken, the rest is named in one warning', () => {
    const everyday = config(`
      loopback_users.guest = false
      log.console = true
      log.file = false
      log.connection.level = warning
      default_permissions.write = ^app
      default_user_tags.monitoring = true
      disk_free_limit.relative = 1.5
      tcp_listen_options.backlog = 4096
      consumer_timeout = 3600000
      connection_max = 500
      management.tcp.port = 15672
      prometheus.tcp.port = 15692
      ssl_options.versions.1 = tlsv1.2
      ssl_options.versions.2 = tlsv1.3
      ssl_options.verify = verify_peer
      ssl_options.depth = 2`)
    expect(everyday).toMatchObject({
      loopbackUsers: [],
      scopeLevels: { connection: 'warn' },
      defaultPermissions: { configure: '.*', write: '^app', read: '.*' },
      defaultUserTags: ['monitoring'],
      diskFreeBytesMin: 12e9,
      consumerTimeoutMs: 3_600_000,
      connectionsMax: 500,
      httpPort: 15672,
      metricsPort: 15692,
    })
    expect(everyday.warnings).toEqual([])
  })

  test('a known key with a value that asks for something else is named', () => {
    expect(warnings('log.journald = true\nsocket_writer.gc_threshold = 1\nreverse_dns_lookups = False')).toEqual([
      expect.stringContaining('log.journald. Under systemd'),
      'RabbitMQ settings without effect on Warren: socket_writer.gc_threshold',
    ])
  })

  test('a word that RabbitMQ does not know either refuses the start, with the nearest of all keys', () => {
    const text = problems('managment.tcp.port = 15672\nHeartbeat = 60\nlisteners.tpc.main = 5672\nmy_own = 1').join(
      '\n',
    )
    expect(text).toContain('Did you mean management.tcp.port?')
    expect(text).toContain('Did you mean heartbeat?')
    expect(text).toContain('Did you mean listeners.tcp.main?')
    expect(text).toContain('my_own: unknown key. CONFIG.md lists all keys')
  })

  test('values have all of the forms that RabbitMQ takes', () => {
    const written = config(`
      listeners.tcp.1 = ::1:5672
      listeners.tcp.2 = :::5673
      listeners.tcp.3 = [fd00::1]:5674
      listeners.tcp.4 = 10.0.0.1:5675
      frame_max = 128KB
      channel_max = 0
      vm_memory_high_watermark.absolute = 2Gi
      disk_free_limit.absolute = 50mb
      consumer_timeout = infinity
      heartbeat = 1m30s`)
    expect(written.amqpListeners).toEqual([
      { host: '::1', port: 5672 },
      { host: '::', port: 5673 },
      { host: 'fd00::1', port: 5674 },
      { host: '10.0.0.1', port: 5675 },
    ])
    expect(written).toMatchObject({
      frameMax: 131_072,
      channelMax: 65_535,
      diskFreeBytesMin: 50e6,
      heartbeatSeconds: 90,
    })
    expect(written).toMatchObject({ memoryAbsolute: 2 ** 31, consumerTimeoutMs: undefined })
    expect(problems('listeners.tcp.1 = ::1\nlisteners.ssl.2 = local:/run/r.sock:0').join()).toMatch(
      /invalid address.*socket/,
    )
    expect(problems('default_permissions.write = (')[0]).toContain('missing closing )')
  })

  test.each([
    ['net_ticktime = 600', { netTicktimeSeconds: 120 }, 'more than 120; using 120'],
    ['frame_max = 12', { frameMax: 4096 }, 'less than 4096 bytes; using 4096'],
    ['channel_max = 100000', { channelMax: 65_535 }, 'using 65535'],
    ['handshake_timeout = 99999999999999999999', { handshakeTimeoutMs: 600_000 }, 'using 600000'],
    ['vm_memory_high_watermark.relative = 1.5', { memoryRelative: 1 }, 'using 1'],
    ['queue_leader_locator = least-leaders', { queueMasterLocator: 'client-local' }, 'using client-local'],
  ])('%s is outside the supported range, and gives the nearest value with a warning', (line, expected, warning) => {
    expect(config(line)).toMatchObject({ ...expected, warnings: [expect.stringContaining(warning)] })
  })

  test.each([
    ['vhost_max = 0', { vhostsMax: 0 }],
    ['vm_memory_high_watermark.relative = 0.0', { memoryRelative: 0 }],
    ['vm_memory_high_watermark.absolute = 1MB', { memoryAbsolute: 1e6 }],
    ['disk_free_limit.relative = 1.0e-1', { diskFreeBytesMin: 8e8 }],
    ['frame_max = 0.5MB', { frameMax: 524_288 }],
    ['management.path_prefix = /mq/', { httpAnswers: { pathPrefix: '/mq' } }],
    ['management.path_prefix = a/b', { httpAnswers: { pathPrefix: '/a/b' } }],
    ['management.path_prefix = /', { httpAnswers: { pathPrefix: '' } }],
    ['listeners.tcp = none\nlisteners.tcp.default = 5672', { amqpListeners: [] }],
    ['prometheus.tcp.listener = none\nprometheus.tcp.port = 15692', { metricsPort: 'none' }],
    ['prometheus.tcp.listener = 127.0.0.1:9419', { metricsHost: '127.0.0.1', metricsPort: 9419 }],
    [
      'auth_backends.1 = cache\nauth_cache.cached_backend = http',
      { backends: [{ authn: { kind: 'http', isCached: true } }] },
    ],
  ])('%s is read as RabbitMQ reads it', (lines, expected) => {
    expect(config(lines)).toMatchObject({ ...expected, warnings: [] })
  })

  test("ports and Warren's own keys are never adjusted", () => {
    expect(problems('management.tcp.port = 70000\nconnections_without_login_max = 1')).toHaveLength(2)
  })

  test('definitions are found beside the working directory, under each name that their key has had', () => {
    for (const key of ['load_definitions', 'management.load_definitions', 'definitions.local.path']) {
      expect(config(`${key} = /etc/rabbitmq/definitions.json`).definitionsFile).toBe('/etc/rabbitmq/definitions.json')
    }
  })

  test('memory that is given counts for all shares of it', () => {
    const given = config('total_memory_available_override_value = 1GB\ndisk_free_limit.relative = 2.0')
    expect(given).toMatchObject({ memoryAbsolute: 4e8, diskFreeBytesMin: 2e9 })
  })

  test.each([
    ['256MiB', 0.4, 179],
    ['384MiB', 0.4, 192],
    ['512MiB', 0.4, 204],
    ['256MiB', 0.9, 230],
    ['256MiB', 0.1, 25],
  ])('with %s of memory, a relative watermark of %d is %i MiB', (memory, share, mib) => {
    const lines = `total_memory_available_override_value = ${memory}\nvm_memory_high_watermark.relative = ${share}`
    expect(Math.floor(config(lines).memoryAbsolute / 2 ** 20)).toBe(mib)
  })

  test('contents of messages have an eighth of the memory watermark, within bounds', () => {
    const limitOf = (text: string): number => config(text).messageMemoryBytes
    expect(limitOf('total_memory_available_override_value = 1GB')).toBe(5e7)
    expect(limitOf('vm_memory_high_watermark.absolute = 2GB')).toBe(2.5e8)
    expect(limitOf('total_memory_available_override_value = 64MiB')).toBe(16 * 2 ** 20)
    expect(limitOf('total_memory_available_override_value = 100GB')).toBe(512 * 2 ** 20)
    expect(limitOf('message_memory_limit = 9TB')).toBe(9e12)
  })
})

describe('TLS for clients', () => {
  const FILES = 'ssl_options.certfile = server.pem\nssl_options.cacertfile = /ca.pem'

  test('the port without TLS stays open, unless there is to be none', () => {
    const both = config(`listeners.ssl.default = 5671\n${FILES}`)
    expect([both.amqpListeners, both.tlsListeners]).toEqual([
      [{ host: undefined, port: 5672 }],
      [{ host: undefined, port: 5671 }],
    ])
    const alone = config(`listeners.tcp = none\nlisteners.ssl.1 = 127.0.0.1:5671\n${FILES}`)
    expect([alone.amqpListeners, alone.tlsListeners]).toEqual([[], [{ host: '127.0.0.1', port: 5671 }]])
    expect(alone.clientTls).toMatchObject({ certFile: '/srv/server.pem', keyFile: '/srv/server.pem', depth: 10 })
  })

  test('what is missing refuses the start, and options without a port are told', () => {
    expect(problems('listeners.ssl.default = 5671')).toEqual([
      'listeners.ssl needs ssl_options.certfile, and ssl_options.keyfile unless the key is in the same file',
    ])
    expect(problems('listeners.ssl.1 = 1\nssl_options.certfile = a\nssl_options.verify = verify_peer')).toEqual([
      'ssl_options.verify = verify_peer needs ssl_options.cacertfile',
    ])
    expect(warnings(FILES)[0]).toContain('listeners.ssl.default = 5671 opens one')
  })

  test('versions and ciphers that there are none of any more are passed over, unless no other is left', () => {
    const given = (lines: string) => `listeners.ssl.1 = 5671\n${FILES}\n${lines}`
    const old = config(
      given(`ssl_options.versions.1 = tlsv1.2\nssl_options.versions.2 = tlsv1.1
        ssl_options.ciphers.1 = ECDHE-RSA-AES256-GCM-SHA384\nssl_options.ciphers.2 = ECDH-RSA-AES256-SHA384`),
    )
    expect(old.clientTls).toMatchObject({
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.2',
      ciphers: ['ECDHE-RSA-AES256-GCM-SHA384'],
    })
    expect(old.warnings).toHaveLength(2)
    expect(problems(given('ssl_options.versions.1 = tlsv1'))[0]).toContain('Use tlsv1.3, tlsv1.2 or both')
    expect(problems(given('ssl_options.ciphers.1 = NONE'))[0]).toContain('See ctl cipher_suites')
  })

  test("the variables of Docker's older images open a port with TLS, and none without", () => {
    const environment = { RABBITMQ_SSL_CERTFILE: '/a', RABBITMQ_SSL_KEYFILE: '/b', RABBITMQ_NODE_PORT: '5600' }
    const { amqpListeners, tlsListeners, clientTls, https } = config({ environment })
    expect([amqpListeners, tlsListeners]).toEqual([[], [{ host: undefined, port: 5600 }]])
    expect(clientTls).toMatchObject({ certFile: '/a', keyFile: '/b', asksCertificate: false })
    expect(https).toMatchObject({
      addresses: [{ port: 15671 }],
      tls: { certFile: '/a', keyFile: '/b', asksCertificate: false },
    })
    const asking = config({ environment: { ...environment, RABBITMQ_SSL_CACERTFILE: '/c' } })
    expect(asking.clientTls).toMatchObject({ caCertFile: '/c', asksCertificate: true, needsCertificate: true })
  })

  test("those for the HTTP API alone leave the clients' port as it is", () => {
    const environment = { RABBITMQ_MANAGEMENT_SSL_CERTFILE: '/a', RABBITMQ_MANAGEMENT_SSL_KEYFILE: '/b' }
    const { amqpListeners, clientTls, https, warnings: told } = config({ environment })
    expect([amqpListeners, clientTls, told]).toEqual([[{ host: undefined, port: 5672 }], undefined, []])
    expect(https).toMatchObject({ addresses: [{ port: 15671 }], tls: { certFile: '/a', keyFile: '/b' } })
  })

  test('advanced.config has revocation lists and certificates by host', () => {
    const files = {
      [MAIN]: 'listeners.ssl.default = 5671',
      '/etc/rabbitmq/advanced.config': `[{rabbit, [{ssl_options, [{certfile, "/a.pem"}, {cacertfile, "/c.pem"},
        {verify, verify_peer}, {crl_check, peer}, {crl_cache, {ssl_crl_hash_dir, {internal, [{dir, "/crl"}]}}},
        {sni_hosts, [{"mq.example.org", [{certfile, "/mq.pem"}, {keyfile, "/mq-key.pem"}]}]}]}]}].`,
    }
    const { clientTls, warnings: told } = config({ files })
    expect(clientTls).toMatchObject({
      revocationLists: ['/crl'],
      hosts: new Map([['mq.example.org', { certFile: '/mq.pem', keyFile: '/mq-key.pem' }]]),
    })
    expect(told).toEqual([])
    const asked = `listeners.ssl.1 = 1\n${FILES}\nssl_options.cacertfile = c\nssl_options.verify = verify_peer`
    expect(problems(`${asked}\nssl_options.crl_check = true`)[0]).toContain('needs ssl_options.crl_sources.1.path')
  })

  test('the older form of the management port has no password go through a plain one', () => {
    const options = 'management.listener.ssl_opts.certfile = /a\nmanagement.listener.ssl_opts.keyfile = /b'
    const { https } = config(`management.listener.port = 15671\nmanagement.listener.ssl = true\n${options}`)
    expect(https).toMatchObject({ addresses: [{ port: 15671 }], tls: { certFile: '/a', keyFile: '/b' } })
  })
})

describe('files', () => {
  test('conf.d and advanced.config beside rabbitmq.conf count more, in this order', () => {
    const files = {
      [MAIN]: 'heartbeat = 1\nchannel_max = 1\nlisteners.tcp.default = 5672\nframe_max = 4096',
      '/etc/rabbitmq/conf.d/20-b.conf': 'heartbeat = 3',
      '/etc/rabbitmq/conf.d/10-a.conf': 'heartbeat = 2\nchannel_max = 2',
      '/etc/rabbitmq/conf.d/notes.txt': 'not read',
      '/etc/rabbitmq/advanced.config': `%% by hand
        [{rabbit, [{tcp_listeners, [{"127.0.0.1", 5673}]}, {consumer_timeout, undefined}, {queue_index_max, 1}]},
         {rabbitmq_shovel, [{shovels, []}]}].`,
    }
    const all = config({ files })
    expect(all).toMatchObject({ heartbeatSeconds: 3, channelMax: 2, frameMax: 4096, consumerTimeoutMs: undefined })
    expect(all.amqpListeners).toEqual([{ host: '127.0.0.1', port: 5673 }])
    expect(all.configFiles).toEqual([MAIN, '/etc/rabbitmq/conf.d/10-a.conf', '/etc/rabbitmq/conf.d/20-b.conf'])
    expect(warnings({ files })).toEqual(['RabbitMQ settings without effect on Warren: rabbit.queue_index_max'])
  })

  test('the queries of the plugin for LDAP are taken from advanced.config', () => {
    const files = {
      [MAIN]: 'auth_backends.1 = ldap',
      '/etc/rabbitmq/advanced.config': `[{rabbitmq_auth_backend_ldap, [{servers, ["ldap.example.org"]}, {port, 3389},
        {dn_lookup_bind, {"cn=reader", "hush"}}, {vhost_access_query, {in_group, "cn=\${vhost},ou=g"}},
        {tag_queries, [{administrator, {constant, false}}]}]}].`,
    }
    const { ldap } = config({ files })
    expect(ldap.urls).toEqual(['ldap://ldap.example.org:3389'])
    expect(ldap.queries).toMatchObject({
      vhost: { tuple: ['in_group', 'cn=\u0024{vhost},ou=g'] },
      tags: [{ tuple: ['administrator', { tuple: ['constant', 'false'] }] }],
    })
    expect(warnings({ files })).toEqual([])
  })

  test('beside a file of another name nothing is looked for', () => {
    const files = { '/srv/warren.conf': 'heartbeat = 1', '/srv/conf.d/nginx.conf': 'server {' }
    expect(config({ files, argv: ['--config', 'warren.conf'] }).heartbeatSeconds).toBe(1)
  })

  test('other files, keys and variables stand in for values', () => {
    const files = {
      [MAIN]: 'include more/*.conf\ndefault_pass = $(<secret)\ndefault_user = $(APP)-$(default_vhost)',
      '/etc/rabbitmq/more/x.conf': 'default_vhost = shop',
      '/etc/rabbitmq/secret': 'hush\n',
    }
    expect(config({ files, environment: { APP: 'web' } })).toMatchObject({
      defaultVhost: 'shop',
      defaultPassword: 'hush',
      defaultUser: 'web-shop',
    })
    expect(problems({ files })).toEqual([
      `${MAIN} line 3: default_user: $(APP) is neither a configuration key nor an environment variable`,
    ])
    expect(problems('default_user = $(default_vhost)\ndefault_vhost = $(default_user)')[0]).toContain(
      'circular references',
    )
    expect(problems(`include ${MAIN}`)[0]).toContain('too many includes')
  })

  test('a file in Erlang terms is told from one with sections', () => {
    expect(problems('[{rabbit, [')[0]).toContain('line 1, column 12: expected a value, but the text ends')
    expect(problems('[rabbit]\nheartbeat = 60')).toEqual([
      expect.stringContaining('line 1: a key cannot start with "["'),
    ])
  })
})

describe('variables', () => {
  test('those of the image are obeyed, with files for secrets', () => {
    const environment = {
      RABBITMQ_DEFAULT_USER: 'app',
      RABBITMQ_DEFAULT_PASS_FILE: '/run/secrets/pass',
      RABBITMQ_DEFAULT_VHOST: 'shop',
      RABBITMQ_ERLANG_COOKIE: 'SHARED',
      RABBITMQ_CONFIG_FILE: '/etc/r',
      RABBITMQ_USE_LONGNAME: 'true',
      RABBITMQ_LOG: 'debug,+color',
    }
    const files = { '/run/secrets/pass': 'hush\n', '/etc/r.conf': 'default_user = other\ncluster_name = c' }
    expect(config({ environment, files })).toMatchObject({
      defaultUser: 'app',
      defaultPassword: 'hush',
      defaultVhost: 'shop',
      cookie: 'SHARED',
      clusterName: 'c',
      nodeName: 'rabbit@hare.example.org',
      logLevel: 'debug',
    })
    const both = { ...environment, RABBITMQ_DEFAULT_PASS: 'x' }
    expect(problems({ environment: both, files })[0]).toContain('are both set')
  })

  test('a file that RabbitMQ finds missing is missed by a warning, and what lies beside it counts', () => {
    const environment = { RABBITMQ_CONFIG_FILE: MAIN }
    const files = { '/etc/rabbitmq/conf.d/10-a.conf': 'cluster_name = c' }
    expect(config({ environment, files }).clusterName).toBe('c')
    expect(warnings({ environment, files })).toEqual([`RABBITMQ_CONFIG_FILE: ${MAIN} does not exist`])
    expect(problems({ argv: ['--config', MAIN] })[0]).toContain('cannot be read')
  })

  test('rabbitmq-env.conf is read, and counts less than the environment', () => {
    const files = { '/etc/env': '# ours\nNODENAME=hop\nexport NODE_PORT=5798\nRABBITMQ_PID_FILE="/run/pid"\n' }
    const environment = { RABBITMQ_CONF_ENV_FILE: '/etc/env', RABBITMQ_NODENAME: 'hip' }
    expect(config({ files, environment })).toMatchObject({ nodeName: 'hip@hare', clusterPort: 25_798 })
    expect(config({ files, environment }).pidFile).toBe('/run/pid')
    expect(warnings({ files, environment })).toEqual([])
    const besideIt = '/etc/rabbitmq/rabbitmq-env.conf'
    expect(config({ files: { [MAIN]: '', [besideIt]: 'NODE_IP_ADDRESS=127.0.0.1' } }).amqpListeners).toEqual([
      { host: '127.0.0.1', port: 5672 },
    ])
    const withLine = (line: string) => ({ files: { [MAIN]: '', [besideIt]: line } })
    expect(config(withLine('NODE_IP_ADDRESS=$HOSTNAME')).amqpListeners[0]?.host).toBe('hare.example.org')
    expect(problems(withLine('DEFAULT_PASS=$UNSET'))).toEqual([expect.stringContaining('DEFAULT_PASS refers to')])
    expect(problems(withLine('NODE_IP_ADDRESS=$UNSET'))).toEqual([expect.stringContaining('NODE_IP_ADDRESS refers')])
    expect(problems(withLine('# DEFAULT_PASS=$UNSET\nDEFAULT_PASS='))).toEqual([])
    expect(problems(withLine('DEFAULT_PASS='))).toEqual([])
    const shell = { [MAIN]: '', [besideIt]: 'PID_FILE=$HOME/pid\nNODENAME=rabbit@$(hostname -f)' }
    expect(problems({ files: shell })).toEqual([expect.stringContaining('NODENAME needs a shell')])
  })

  test.each([
    ['0.5', { memoryRelative: 0.5 }],
    ['56%', { memoryRelative: 0.56 }],
    ['1024MiB', { memoryAbsolute: 2 ** 30 }],
  ])('RABBITMQ_VM_MEMORY_HIGH_WATERMARK=%s sets the watermark', (value, expected) => {
    expect(config({ environment: { RABBITMQ_VM_MEMORY_HIGH_WATERMARK: value } })).toMatchObject(expected)
  })

  test('an empty secret file does not fall back to the password guest', () => {
    const given = { environment: { RABBITMQ_DEFAULT_PASS_FILE: '/pass' }, files: { '/pass': '\n' } }
    expect(problems(given)).toEqual(['RABBITMQ_DEFAULT_PASS_FILE=/pass: the file is empty'])
  })

  test('those that have no effect are named once', () => {
    const environment = {
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '+S 2',
      RABBITMQ_MNESIA_DIR: '/var/lib/rabbitmq',
      RABBITMQ_LOGS: '-',
      RABBITMQ_SERVICE_HOST: '10.0.0.1',
    }
    expect(warnings({ environment })).toEqual([
      'RabbitMQ variables without effect on Warren: RABBITMQ_MNESIA_DIR',
      'RabbitMQ settings without effect on Warren: +S',
    ])
  })
})

describe('enabled_plugins', () => {
  const withPlugins = (text: string) => ({ files: { [MAIN]: '', '/etc/rabbitmq/enabled_plugins': text } })

  test('is read beside rabbitmq.conf, and plugins that Warren lacks are named', () => {
    expect(warnings(withPlugins('[rabbitmq_management,rabbitmq_event_exchange].\n'))).toEqual([])
    expect(warnings(withPlugins('[rabbitmq_management,rabbitmq_mqtt,rabbitmq_top,rabbitmq_sharding].'))).toEqual([
      '/etc/rabbitmq/enabled_plugins: Warren does not have these plugins: rabbitmq_top, rabbitmq_sharding',
    ])
    expect(warnings(withPlugins('[rabbitmq_mqtt]'))[0]).toContain('enabled_plugins line 1, column 16: expected "."')
    expect(warnings(withPlugins('%% none\n'))).toEqual([])
  })

  test("is found by RabbitMQ's variable, too", () => {
    const files = { '/plugins': '[rabbitmq_top].' }
    const environment = { RABBITMQ_ENABLED_PLUGINS_FILE: '/plugins' }
    expect(warnings({ files, environment })).toEqual(['/plugins: Warren does not have these plugins: rabbitmq_top'])
  })
})

test('default_queue_type is obeyed, whatever RabbitMQ calls the types', () => {
  expect(config('default_queue_type = quorum').defaultQueueType).toBe('quorum')
  expect(config('default_queue_type = rabbit_classic_queue').defaultQueueType).toBe('classic')
  expect(problems('default_queue_type = log')).toHaveLength(1)
})
