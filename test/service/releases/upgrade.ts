// Upgrades from the real Debian packages of earlier releases.
import assert from 'node:assert/strict'
import { passed } from '../../containers/programs.ts'
import { Machine, type Site } from '../machine.ts'
import { example, exampleWith } from '../manual.ts'
import { ADD_ADMIN, bodiesOf, mainPid, publish, publishOrder, serviceState, upgrade } from '../service.ts'
import { PACKAGED_RELEASES } from './release.ts'

const DROP_IN_FILE = '/etc/systemd/system/warren.service.d/override.conf'
/** The released units override both variables with flags. */
const DROP_IN = `[Service]
AmbientCapabilities=CAP_NET_BIND_SERVICE
Environment=RABBITMQ_NODENAME=other@localhost WARREN_DATA_DIR=/var/lib/warren/other
`
/** The released services read none of these files. Only the last one may take effect. */
const IGNORED_FILES = {
  'rabbitmq-env.conf': 'NODENAME=third@localhost\nMNESIA_BASE=/var/lib/warren/third\n',
  enabled_plugins: '[rabbitmq_stomp].\n',
  'conf.d/listeners.conf': 'listeners.tcp.extra = 5680\n',
}
const BROKEN_FILE = '/etc/warren/conf.d/broken.conf'
const INSTALLED_VERSION = "dpkg --status warren | sed -n 's/^Version: //p' | tr -d '\\n'"
const IDENTITY = `ctl status --formatter json | grep -o '"data_directory":"[^"]*"'
  ctl list_queues --silent name leader
  ctl rabbitmq-plugins list --enabled --minimal --silent
  cat /var/lib/warren/.erlang.cookie ${DROP_IN_FILE} /etc/warren/warren.conf`

export async function checkReleasedPackages(site: Site): Promise<void> {
  for (const [index, { version }] of PACKAGED_RELEASES.entries()) {
    const machine = await Machine.boot(site, 'upgraded')
    await installRelease(machine, version)
    const identity = await machine.run(IDENTITY)
    await refuseBrokenConfiguration(machine, version)

    // The manual stops the node before the installation. Unattended upgrades leave that to the package.
    const installation = exampleWith('install.md', 'Upgrading and removing', 'apt-get install')
    if (index % 2 === 1) await upgrade(machine, installation, 1)
    else await machine.run(`${installation}\nctl await_startup --timeout 120`)
    await machine.run(example('upgrading.md', 'Rolling upgrade', 1))

    for (const step of ['true', 'systemctl restart warren']) {
      await machine.run(step)
      assert.equal(await machine.run(IDENTITY), identity, `after '${step}'`)
      assert.deepEqual(await bodiesOf(`${machine.address}:567`, 'orders'), [`confirmed by ${version}`])
      await machine.run('ctl check_port_listener 1883 && ! ctl check_port_listener 61613')
    }
    assert.equal(await machine.run(INSTALLED_VERSION), site.version.replace('-', '~'))
    assert.equal(await serviceState(machine), 'enabled active')
    await publish(`${machine.address}:5680`, ['orders'], 'through the listener of conf.d')
    await machine.destroy()
    passed(`an upgrade from ${version} keeps the name, the data, the plugins and a drop-in, and applies conf.d`)
  }
}

async function installRelease(machine: Machine, version: string): Promise<void> {
  await machine.run(`apt-get install -y /srv/shared/${version}/warren_${version}_*.deb
    systemctl start warren
    ${ADD_ADMIN} && ctl rabbitmq-plugins enable rabbitmq_mqtt
    echo 'listeners.tcp.low = 567' >>/etc/warren/warren.conf
    mkdir /etc/warren/conf.d "$(dirname ${DROP_IN_FILE})"`)
  await machine.write(DROP_IN_FILE, DROP_IN)
  for (const [name, text] of Object.entries(IGNORED_FILES)) await machine.write(`/etc/warren/${name}`, text)
  await machine.run('systemctl daemon-reload && systemctl restart warren')
  await publishOrder(machine, `confirmed by ${version}`)
}

/** The file does not disturb the released service, which ignores it. */
async function refuseBrokenConfiguration(machine: Machine, version: string): Promise<void> {
  const check = exampleWith('install.md', 'Upgrading and removing', 'preinst')
  const pid = await mainPid(machine, 'warren')
  await machine.write(BROKEN_FILE, 'heartbeat = often\n')
  await assert.rejects(machine.run(check), /broken\.conf/)
  assert.equal(await mainPid(machine, 'warren'), pid, 'the check leaves the node running')

  // dpkg runs the released package's script, which stops the node, before any script of the new package.
  await assert.rejects(
    machine.run(exampleWith('install.md', 'Upgrading and removing', 'apt-get install')),
    /broken\.conf/,
  )
  await machine.run('while ! systemctl is-active warren && systemctl list-jobs | grep warren; do sleep 1; done')
  assert.equal(await serviceState(machine), 'enabled active')
  assert.equal(await machine.run(INSTALLED_VERSION), version)
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), [`confirmed by ${version}`])

  await machine.run(`rm ${BROKEN_FILE}\n${check}`)
  passed(`the manual's check refuses a broken configuration while ${version} runs, and so does the installation`)
}
