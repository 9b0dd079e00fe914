// The service, ctl, RabbitMQ's command names and `warren --check` agree on one installation, in the Debian package and
// in the archive.
import assert from 'node:assert/strict'
import { passed } from '../containers/programs.ts'
import { Machine, type Site } from './machine.ts'
import { example, exampleWith } from './manual.ts'
import { ADD_ADMIN, bodiesOf, INSTALL_PACKAGE, mainPid, publishOrder, serviceState } from './service.ts'

const DROP_IN = '/etc/systemd/system/warren.service.d/override.conf'
const NODE_NAME = 'ctl --silent eval "node()." | tr -d "\'\\n"'
const RESTART = 'systemctl restart warren'
const LOG =
  'journalctl --sync; journalctl --output cat _SYSTEMD_INVOCATION_ID="$(systemctl show --value -p InvocationID warren)"'
const IN_SANDBOX =
  'nsenter --mount --target "$(systemctl show --value -p MainPID warren)" setpriv --reuid warren --regid warren --clear-groups'

export async function checkInstallation(site: Site): Promise<void> {
  const [packaged, unpacked] = await Promise.all([Machine.boot(site, 'own-package'), Machine.boot(site, 'own-archive')])
  await packaged.run(`${example('install.md', 'Running as a systemd service')}
    ${example('install.md', "RabbitMQ's command names")}`)
  await checkService(packaged, '/usr/lib/warren')
  await checkPackageScripts(packaged)
  await packaged.destroy()

  await unpacked.run(example('install.md', 'Installing the archive', 1))
  await unpacked.run(`/opt/warren/sbin/rabbitmqctl list_users && ln -s ctl /usr/local/bin/rabbitmq-plugins
    systemctl stop warren && mv /opt/warren /opt/release && ln -s release /opt/warren && systemctl start warren
    /opt/warren/sbin/rabbitmqctl list_users
    /opt/warren/deploy/install-service --check`)
  await checkService(unpacked, '/opt/warren')
  await unpacked.destroy()
}

async function checkService(machine: Machine, home: string): Promise<void> {
  await checkPlugins(machine)
  await machine.run(ADD_ADMIN)
  await publishOrder(machine, 'confirmed')
  await checkConfiguration(machine, home)
  await checkTheCheck(machine)
  await checkNodeByHand(machine)
  await checkNames(machine)
  await checkDropIns(machine, home)
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['confirmed'])
}

/** The listening TCP sockets, as the kernel lists them: `0100007F:1628` is 127.0.0.1:5672. */
async function listensOn(machine: Machine, port: number, address = '[0-9A-F]+'): Promise<boolean> {
  const hexadecimal = port.toString(16).toUpperCase().padStart(4, '0')
  return new RegExp(` ${address}:${hexadecimal} [0:]+ 0A `).test(await machine.run('cat /proc/net/tcp*'))
}

async function setDropIn(machine: Machine, lines: string): Promise<void> {
  await machine.run(`mkdir -p "$(dirname ${DROP_IN})"`)
  await machine.write(DROP_IN, `[Service]\n${lines}\n`)
  await machine.run('systemctl daemon-reload')
}

async function checkPlugins(machine: Machine): Promise<void> {
  await machine.run(`systemctl stop warren
    rabbitmq-plugins enable --offline rabbitmq_mqtt
    rm -r /var/lib/warren
    systemctl start warren
    runuser -u warren -- ctl rabbitmq-plugins enable rabbitmq_stomp`)
  assert(await listensOn(machine, 1883), 'MQTT is enabled offline, and survives the loss of the data')
  assert(await listensOn(machine, 61_613), "the service's user enables STOMP")

  // An editor or a provisioning tool replaces the file with one of its own.
  await machine.run(`echo '[rabbitmq_mqtt,rabbitmq_stomp].' | install -m 644 /dev/stdin /etc/warren/enabled_plugins
    rabbitmq-plugins disable rabbitmq_stomp`)
  assert(!(await listensOn(machine, 61_613)))
  await machine.run('systemd-run --unit other --socket-property ListenStream=61613 true')
  await assert.rejects(machine.run('rabbitmq-plugins enable rabbitmq_stomp'), /in use/)
  assert.equal(await machine.run('systemctl stop other.socket; cat /etc/warren/enabled_plugins'), '[rabbitmq_mqtt].\n')

  await machine.run(`chown warren /etc/warren/enabled_plugins /etc/warren/warren.conf && ${RESTART}`)
  await machine.run(`${IN_SANDBOX} touch /etc/warren/enabled_plugins`)
  for (const file of ['warren.conf', 'rabbitmq-env.conf'])
    await assert.rejects(machine.run(`${IN_SANDBOX} touch /etc/warren/${file}`), /Read-only file system/)
  passed(`${machine.host}: the plugins change offline and online, and are all that the node can write in /etc/warren`)
}

async function checkConfiguration(machine: Machine, home: string): Promise<void> {
  await machine.write('/root/socket.conf', example('protocols.md', 'Unix domain sockets'))
  await machine.run(`mkdir /etc/warren/conf.d && cd /etc/warren
    cp /root/socket.conf rabbitmq.conf
    printf '%s\\n' 'mqtt.listeners.tcp.default = 127.0.0.1:1883' 'log.file = rabbit.log' >conf.d/10-local.conf
    echo '[{rabbit, [{channel_max, 77}]}].' >advanced.config
    printf '%s\\n' 'touch /var/lib/warren/was-run' 'NODE_OPTIONS=--require=/absent' >rabbitmq-env.conf
    touch conf.d/20-forgotten.cfg
    ${RESTART}`)
  assert(await listensOn(machine, 1883, '0100007F'), 'conf.d binds MQTT to the loopback address')
  assert.match(await machine.run('ctl environment'), /\{channel_max,77\}/)
  assert.match(await machine.run(LOG), /not read.*\/etc\/warren\/conf\.d\/20-forgotten\.cfg/)
  await machine.run('test -s /var/log/warren/rabbit.log && test ! -e /var/lib/warren/was-run')

  const asApplication = 'runuser -u application --'
  const client = `const socket = net.connect('/run/warren-sockets/amqp.sock').once('data', () => process.exit(0))
    socket.on('close', () => process.exit(1)).write('AMQP\\0\\0\\x09\\x01')`
  await machine.run(
    `useradd --system application && cd / && ${asApplication} ${home}/node_modules/.bin/node -e "$JS"`,
    {
      JS: client,
    },
  )
  for (const directory of ['/etc/warren', '/var/lib/warren', '/run/warren', '/var/log/warren'])
    await assert.rejects(machine.run(`${asApplication} ls ${directory}`), /Permission denied/)
  passed(`${machine.host}: RabbitMQ's files apply, and another user reaches the socket and nothing else`)
}

async function checkTheCheck(machine: Machine): Promise<void> {
  const withLine = (line: string): Promise<string> =>
    machine.run(`trap 'rm /etc/warren/conf.d/90.conf' EXIT; echo "$LINE" >/etc/warren/conf.d/90.conf; warren --check`, {
      LINE: line,
    })
  await assert.rejects(withLine('vm_memory_high_watermark.relativ = 0.6'), /ended with 78.*unknown key/s)
  await machine.run("install -m 600 /dev/stdin /etc/root.json <<<'{}' && install -m 644 /etc/root.json /home/all.json")
  await assert.rejects(withLine('load_definitions = /etc/root.json'), /ended with 78.*permission denied/is)
  await assert.rejects(withLine('load_definitions = /home/all.json'), /ended with 78.*hidden by the service's sandbox/s)
  await machine.run('warren --check --check-definitions /etc/root.json')
  await assert.rejects(withLine('heartbeat = $(BEAT)'), /ended with 78.*BEAT/s)

  await machine.write('/etc/default/warren', 'BEAT="7"\nNODE_OPTIONS=--require=/absent\n')
  await setDropIn(machine, 'EnvironmentFile=/etc/default/warren')
  assert.match(await withLine('heartbeat = $(BEAT)'), /as the user warren.*The check passed/s)
  await machine.run('ctl ping')
  await setDropIn(machine, 'Environment=WARREN_DATA_DIR=/srv/data')
  await assert.rejects(machine.run('warren --check'), /create this one.*ReadWritePaths=\/srv\/data/)
  await setDropIn(machine, 'ReadWritePaths=/srv/data')
  await assert.rejects(machine.run('warren --check'), /ended with 78.*ReadWritePaths, but does not exist/s)
  await setDropIn(machine, '')

  const asApplication = (command: string): Promise<string> =>
    machine.run(`cd / && runuser -u application -- ${command}`)
  await assert.rejects(asApplication('warren --check'), /ended with 77.*only root/s)
  await asApplication('warren --check --check-definitions /home/all.json')
  await assert.rejects(asApplication('env RABBITMQ_NODE_PORT=x warren --check'), /ended with 78.*NODE_PORT/s)
  passed(`${machine.host}: the check uses the service's files, variables, user and sandbox`)
}

async function checkNodeByHand(machine: Machine): Promise<void> {
  const ports = '--amqp-port 5682 --http-port none --metrics-port none'
  await machine.run(`warren -detached --name own@localhost ${ports} && ctl -n own@localhost await_startup`)
  const settings = await machine.run('ctl -n own@localhost environment')
  assert.match(settings, /\/root\/\.warren\/own@localhost/)
  assert.doesNotMatch(settings, /\/etc\/warren|\/var\/lib\/warren|channel_max,77/)
  assert.equal(await machine.run(NODE_NAME), `rabbit@${machine.host}`)
  await machine.run('ctl -n own@localhost shutdown')
  passed(`${machine.host}: a node that is started by hand keeps its defaults, and ctl finds it by its name`)
}

async function checkNames(machine: Machine): Promise<void> {
  await machine.run(`systemctl stop warren
    echo '127.0.1.1 mq-1 mq-1.example.org' >>/etc/hosts
    hostname mq-1
    systemctl start warren`)
  assert.equal(await machine.run(NODE_NAME), 'rabbit@mq-1')
  await machine.run(example('install.md', 'Setting the node name'))
  assert.equal(await machine.run(NODE_NAME), 'rabbit@mq-1.example.org')
  passed(`${machine.host}: the node follows its host name, and takes a long name`)
}

async function checkDropIns(machine: Machine, home: string): Promise<void> {
  await machine.run('systemctl stop warren && mv /var/lib/warren /srv/data')
  const variables = 'WARREN_DATA_DIR=/srv/data WARREN_COOKIE_FILE=/srv/data/.erlang.cookie RABBITMQ_NODENAME=hare@mq-1'
  await setDropIn(machine, `ReadWritePaths=/srv/data\nEnvironment=${variables}`)
  assert.equal(await machine.run(`systemctl start warren && ${NODE_NAME}`), 'hare@mq-1')

  // Without `--service`, as in a drop-in that was written for 0.6.
  const flags = '--name own@mq-1 --data-dir /srv/data --cookie-file /srv/data/.erlang.cookie'
  const command = `${home}/node_modules/.bin/warren ${flags} --config /etc/warren/warren.conf`
  await setDropIn(machine, `ReadWritePaths=/srv/data\nExecStart=\nExecStart=${command}`)
  await assert.rejects(machine.run('warren --check'), /ctl rename_cluster_node hare@mq-1 own@mq-1/)
  await machine.run('systemctl stop warren && ctl rename_cluster_node hare@mq-1 own@mq-1 && systemctl start warren')
  assert.equal(await machine.run(NODE_NAME), 'own@mq-1')
  assert(await listensOn(machine, 1883, '0100007F'), 'conf.d applies')
  assert.doesNotMatch(await machine.run('systemctl show -p After multi-user.target'), /warren/)

  // A command line of 0.6 has left the plugins in its data directory, and the operator has replaced it with variables.
  const ownVariables = variables.replace('hare@', 'own@')
  await setDropIn(machine, `ReadWritePaths=/srv/data\nEnvironment=${ownVariables}`)
  await machine.run(`systemctl stop warren && mv /etc/warren/enabled_plugins /srv/data/
    ${home}/deploy/install-service --files-only && systemctl start warren`)
  assert.match(await machine.run('rabbitmq-plugins list -E -m'), /rabbitmq_mqtt/)
  passed(`${machine.host}: the node and ctl follow the variables and the command line of a drop-in`)
}

async function checkPackageScripts(machine: Machine): Promise<void> {
  const pid = await mainPid(machine, 'warren')
  await machine.run(exampleWith('install.md', 'Upgrading and removing', 'preinst'))
  await machine.run("echo 'heartbeet = 1' >/etc/warren/conf.d/90.conf")
  await assert.rejects(machine.run(INSTALL_PACKAGE.replace('-y', '-y --reinstall')), /heartbeet.*upgrade is refused/s)
  assert.equal(await mainPid(machine, 'warren'), pid)
  passed('the package refuses an upgrade with an invalid configuration, and the node keeps running')

  await machine.run(`rm /etc/warren/conf.d/90.conf && systemctl disable --now warren
    apt-get remove -y warren
    ${INSTALL_PACKAGE}`)
  assert.equal(await serviceState(machine), 'disabled inactive')
  passed('a disabled service stays disabled through a removal and an installation')
}
