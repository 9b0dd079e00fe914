// On machines without Node.js or a route to a registry, the Debian package and the archive each start a node that
// confirms a message, and keeps it through a reinstallation.
import assert from 'node:assert/strict'
import { connect } from 'amqplib'
import { passed } from '../containers/programs.ts'
import { Machine, type Site } from './machine.ts'
import { example } from './manual.ts'
import {
  ADD_ADMIN,
  bodiesOf,
  consolePage,
  get,
  INSTALL_PACKAGE,
  mainPid,
  publishOrder,
  serviceState,
} from './service.ts'

/** Without `systemctl start`, which would hide that the package has not started the node. */
const AWAIT_START =
  'while [ "$(systemctl is-active warren)" = activating ] || systemctl list-jobs | grep -q warren; do sleep 1; done'
const KEPT_FILES = 'cat /etc/warren/warren.conf /var/lib/warren/.erlang.cookie && id warren'
/** Makes a newer package that dpkg refuses after it has stopped the node. */
const MAKE_FAILING_PACKAGE = `mkdir -p failing/DEBIAN
  printf 'Package: warren\\nVersion: 999\\nArchitecture: all\\nMaintainer: Test\\nDescription: fails\\n' >failing/DEBIAN/control
  printf '#!/bin/sh\\nexit 1\\n' >failing/DEBIAN/preinst && chmod +x failing/DEBIAN/preinst
  dpkg-deb --build failing`

export async function checkFiles(site: Site): Promise<void> {
  const onCleanMachine = async (host: Machine['host'], check: (machine: Machine) => Promise<void>): Promise<void> => {
    const machine = await Machine.boot(site, host)
    assert.equal(await machine.run('command -v node nodejs npm git || true'), '')
    await check(machine)
    await machine.destroy()
  }
  await Promise.all([onCleanMachine('package', checkPackage), onCleanMachine('archive', checkArchive)])
}

async function checkPackage(machine: Machine): Promise<void> {
  await machine.run(example('install.md', 'Running as a systemd service'))
  await machine.run(`${ADD_ADMIN} && echo 'heartbeat = 47' >>/etc/warren/warren.conf`)
  await publishOrder(machine, 'confirmed')
  await consolePage(machine)
  await expectPrivate(machine)
  const kept = await machine.run(KEPT_FILES)
  const expectKept = async (): Promise<void> => {
    await machine.run(AWAIT_START)
    assert.equal(await serviceState(machine), 'enabled active')
    assert.equal(await machine.run(KEPT_FILES), kept)
    assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['confirmed'])
  }

  const pid = await mainPid(machine, 'warren')
  await machine.run(INSTALL_PACKAGE.replace('-y', '-y --reinstall'))
  await expectKept()
  assert.notEqual(await mainPid(machine, 'warren'), pid)
  passed('the package starts a node that confirms a message, and a reinstallation restarts it with the message')

  await machine.run(MAKE_FAILING_PACKAGE)
  await assert.rejects(machine.run('dpkg --install failing.deb'), /pre-installation script/)
  await expectKept()
  passed('after a failed upgrade, the node runs again with the message')

  await machine.run('apt-get remove -y warren && apt-get purge -y warren')
  assert.equal(await serviceState(machine), 'inactive')
  assert.equal(await machine.run("find /usr /etc/systemd -xdev -name '*warren*' -o -name ctl"), '')
  await machine.run(INSTALL_PACKAGE)
  await expectKept()
  passed('a removal and a purge keep the message, the cookie and the configuration')
}

async function checkArchive(machine: Machine): Promise<void> {
  await machine.run(example('install.md', 'Getting a release'))
  await checkAsUser(machine)
  await checkNotices(machine)

  await machine.run(example('install.md', 'Installing the archive', 1))
  await machine.run(ADD_ADMIN)
  await publishOrder(machine, 'confirmed by the service')
  await expectPrivate(machine)
  await machine.run(`systemctl stop warren
    ${example('install.md', 'Upgrading and removing', 1)}
    systemctl start warren`)
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['confirmed by the service'])
  passed('the archive runs as the service, and keeps a message through a reinstallation')
}

/** Other users of the machine can read no secret, and other machines cannot log in as guest. */
async function expectPrivate(machine: Machine): Promise<void> {
  const modes = await machine.run(
    "stat --format '%a %U:%G' /etc/warren /etc/warren/warren.conf /var/lib/warren /var/lib/warren/.erlang.cookie",
  )
  assert.match(modes, /^2750 root:warren\n640 root:warren\n700 warren:warren\n[46]00 warren:warren\n$/)
  await assert.rejects(connect(`amqp://guest:guest@${machine.address}`), /ACCESS.REFUSED/)
  const overview = await get(machine, 'api/overview', { authorization: `Basic ${btoa('guest:guest')}` })
  assert.equal(overview.status, 401)
}

async function checkAsUser(machine: Machine): Promise<void> {
  await machine.run('useradd --create-home tester && ln -s /srv/shared/release/* /home/tester/')
  const asUser = (script: string): Promise<string> =>
    machine.run('cd /home/tester && runuser -u tester -- bash -eu -c "$SCRIPT"', { SCRIPT: script })
  const start = `${example('install.md', 'Installing the archive')}\n`
  const folder = 'warren-$VERSION-linux-$ARCH'

  await asUser(`${start}${ADD_ADMIN}`)
  await publishOrder(machine, 'confirmed')
  await consolePage(machine)
  await asUser(`${folder}/sbin/rabbitmqctl shutdown && rm -r ${folder}\n${start}`)
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['confirmed'])
  await asUser(`${folder}/bin/ctl shutdown`)
  passed('without root, the archive starts a node that confirms a message, and keeps it through a reinstallation')
}

/** Every package in the archive, and Preact within the console, is a listed component and has a notice. */
async function checkNotices(machine: Machine): Promise<void> {
  const inArchive = (script: string): Promise<string> =>
    machine.run(`cd /home/tester/warren-$VERSION-linux-$ARCH && ${script}`)
  const folders = await inArchive("find . -regex '.*/node_modules/\\(@[^/]*/\\)?[^/]*/package.json' -printf '%h\\n'")
  const names = folders.match(/(?<=node_modules\/)(?:@[^/\n]+\/)?[^/\n]+$/gm) ?? []
  assert(names.includes(`node-linux-${process.arch}`) && names.includes('@grpc/grpc-js'), folders)

  const { components } = JSON.parse(await inArchive('cat sbom.cdx.json'))
  const notices = await inArchive('cat THIRD-PARTY-NOTICES.txt')
  for (const name of names) {
    const component = components.find((one: { name: string }) => one.name === name)
    assert(component !== undefined, `${name} is not a listed component`)
    assert(notices.includes(`\n${name} ${component.version}\n`), `${name} has no notice`)
  }
  assert.match(notices, /Node\.js is licensed for use as follows/)
  const bundled = await machine.run('tar -xOzf "warren-$VERSION.tgz" package/dist/THIRD-PARTY-NOTICES.txt')
  assert.match(bundled, /^preact \S+\n=+\n\nThe MIT License/m)
  passed(`the archive lists its ${names.length} packages with their notices, and the npm package has that of Preact`)
}
