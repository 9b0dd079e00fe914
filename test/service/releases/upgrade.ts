// Upgrades from the real Debian packages and archives of earlier releases.
import assert from 'node:assert/strict'
import { passed } from '../../containers/programs.ts'
import { Machine, type Site } from '../machine.ts'
import { example, exampleWith } from '../manual.ts'
import { ADD_ADMIN, bodiesOf, mainPid, publish, publishOrder, serviceState, upgrade } from '../service.ts'

const DROP_IN = '/etc/systemd/system/warren.service.d'
const LOW_PORT = 567
/** The released services ignore conf.d, which this release applies. */
const ORDINARY_FILES = {
  [`${DROP_IN}/low-port.conf`]: '[Service]\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n',
  '/etc/warren/warren.conf': `listeners.tcp.default = 5672\nlisteners.tcp.low = ${LOW_PORT}\n`,
  '/etc/warren/conf.d/listeners.conf': 'listeners.tcp.extra = 5680\n',
}
/** The released services ignore these settings. They would give the node another name, no data and other plugins. */
const CONTRARY_FILES = {
  [`${DROP_IN}/node.conf`]:
    '[Service]\nEnvironment=RABBITMQ_NODENAME=other@localhost WARREN_DATA_DIR=/var/lib/warren/other\n',
  '/etc/warren/rabbitmq-env.conf': 'NODENAME=third@localhost\nMNESIA_BASE=/var/lib/warren/third\n',
  '/etc/warren/enabled_plugins': '[rabbitmq_stomp].\n',
}
const BROKEN_FILE = '/etc/warren/conf.d/broken.conf'
/** The package starts the node without waiting for it. */
const AWAIT_START = 'while systemctl list-jobs | grep warren; do sleep 1; done'
/** Prints what an upgrade must keep. */
const IDENTITY = `ctl status --formatter json | grep -o '"data_directory": *"[^"]*"'
  ctl list_queues --silent name leader
  ctl listeners --formatter json | grep -oE '"(mqtt|stomp)"'
  cat /var/lib/warren/.erlang.cookie ${DROP_IN}/* /etc/warren/warren.conf`

const installRelease = (version: string): string =>
  `apt-get install -y --allow-downgrades /srv/shared/${version}/warren_${version}_*.deb`
/** The commands of that release's manual. */
const installArchive = (version: string): string => `install -d /opt/warren
  tar -xzf /srv/shared/${version}/warren-${version}-linux-$ARCH.tar.gz -C /opt/warren --strip-components=1
  useradd --system --home-dir /var/lib/warren --shell /usr/sbin/nologin warren
  install -d -m 2750 -g warren /etc/warren
  install -m 640 -g warren /opt/warren/deploy/warren.conf /etc/warren/
  install -m 644 /opt/warren/deploy/warren.service /etc/systemd/system/
  install -m 755 /opt/warren/deploy/ctl /usr/local/bin/ctl
  systemctl enable --now warren`
const installCurrent = (): string => example('install.md', 'Upgrading and removing')

export async function checkReleasedPackages(site: Site): Promise<void> {
  const contrary = { ...ORDINARY_FILES, ...CONTRARY_FILES }

  await withRelease(site, '0.6.1', contrary, async (machine, expectKept) => {
    await refuseBrokenConfiguration(machine, expectKept)
    await upgrade(machine, installCurrent(), 1)
    await expectKept(site.version)
    await machine.run(`${example('upgrading.md', 'Rolling upgrade', 1)}\nsystemctl restart warren`)
    await expectKept(site.version)
    await publish(`${machine.address}:5680`, ['orders'], 'through the listener of conf.d')
    passed('an upgrade from 0.6.1 applies conf.d, and keeps the node in spite of contrary settings that were ignored')
  })

  await withRelease(site, '0.6.0', contrary, async (machine, expectKept) => {
    await machine.run(installCurrent())
    await expectKept(site.version)
    passed('so does an upgrade from 0.6.0 in which the package restarts the node')
  })

  await withRelease(site, '0.6.1', ORDINARY_FILES, async (machine, expectKept) => {
    await machine.run(installCurrent())
    await expectKept(site.version)
    passed('an ordinary node keeps everything through an upgrade from 0.6.1')
  })

  const upgradeArchive = async (machine: Machine, expectKept: ExpectKept): Promise<void> => {
    await machine.run(`mkdir new && tar -xzf "warren-$VERSION-linux-$ARCH.tar.gz" -C new --strip-components=1`)
    await machine.write(BROKEN_FILE, 'heartbeat = often\n')
    await assert.rejects(machine.run('new/deploy/install-service --check'), /broken\.conf/)
    await machine.run(`rm ${BROKEN_FILE} && new/deploy/install-service --check`)

    await upgrade(machine, exampleWith('install.md', 'Upgrading and removing', 'install-service'), 1)
    await expectKept(site.version)
    await publish(`${machine.address}:5680`, ['orders'], 'through the listener of conf.d')
    passed('an upgrade of the archive from 0.6.1 applies conf.d, and keeps the node in spite of contrary settings')
  }
  await withRelease(site, '0.6.1', contrary, upgradeArchive, installArchive)
}

/** Fails unless `version` is installed, and runs the same node with its message, its plugin and its drop-ins. */
type ExpectKept = (version: string) => Promise<void>

async function withRelease(
  site: Site,
  version: string,
  files: Readonly<Record<string, string>>,
  check: (machine: Machine, expectKept: ExpectKept) => Promise<void>,
  install = installRelease,
): Promise<void> {
  const machine = await Machine.boot(site, 'upgraded')
  await machine.run(`${install(version)}
    systemctl start warren
    ${ADD_ADMIN}
    ctl rabbitmq-plugins enable rabbitmq_mqtt
    mkdir /etc/warren/conf.d ${DROP_IN}`)
  for (const [file, text] of Object.entries(files)) await machine.write(file, text)
  await machine.run('systemctl daemon-reload && systemctl restart warren')
  await publishOrder(machine, 'confirmed by the release')
  const identity = await machine.run(IDENTITY)
  assert.match(identity, /"\/var\/lib\/warren"\norders\trabbit@upgraded\n"mqtt"\n[^"]/)

  await check(machine, async (installed) => {
    await machine.run(AWAIT_START)
    if (install === installArchive)
      assert.equal(await machine.run('/opt/warren/bin/warren --version'), `${installed}\n`)
    else assert.equal(await machine.run('dpkg-query --show warren'), `warren\t${installed.replace('-', '~')}\n`)
    assert.equal(await serviceState(machine), 'enabled active')
    assert.equal(await machine.run(IDENTITY), identity)
    assert.deepEqual(await bodiesOf(`${machine.address}:${LOW_PORT}`, 'orders'), ['confirmed by the release'])
  })
  await machine.destroy()
}

/** The file does not disturb the released service, which ignores it. */
async function refuseBrokenConfiguration(machine: Machine, expectKept: ExpectKept): Promise<void> {
  const check = exampleWith('install.md', 'Upgrading and removing', 'preinst')
  const pid = await mainPid(machine, 'warren')
  await machine.write(BROKEN_FILE, 'heartbeat = often\n')
  await assert.rejects(machine.run(check), /broken\.conf/)
  assert.equal(await mainPid(machine, 'warren'), pid, 'the check leaves the node running')

  // dpkg runs the released package's script, which stops the node, before any script of the new package.
  await assert.rejects(machine.run(installCurrent()), /broken\.conf/)
  await expectKept('0.6.1')

  await machine.run(`rm ${BROKEN_FILE}\n${check}`)
  passed("the manual's check refuses a broken configuration while 0.6.1 runs, and the package then returns to 0.6.1")
}
