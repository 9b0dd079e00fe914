// One machine: the upgrade of a released clone, its move to the package, the sandbox, HAProxy in front of it, a node
// group, and the template unit.
import assert from 'node:assert/strict'
import { until } from '@warren/testkit/nodes'
import { passed } from '../containers/programs.ts'
import { Machine, type Site, WAIT_MS } from './machine.ts'
import { blocksOf, example } from './manual.ts'
import {
  ADD_ADMIN,
  bodiesOf,
  consolePage,
  INSTALL_PACKAGE,
  mainPid,
  PASSWORD,
  publish,
  publishOrder,
  serviceState,
  upgrade,
  withChannel,
} from './service.ts'

/** On the scale of `systemd-analyze security`, where a unit without a sandbox has more than 90. */
const EXPOSURE_MAX = 25

export async function checkSingleMachine(site: Site): Promise<void> {
  const machine = await Machine.boot(site, 'single')
  await upgradeClone(machine)
  await moveToPackage(machine)
  await checkSandbox(machine)
  await checkBalancer(site, machine)
  await checkNodeGroup(machine)
  await checkTemplate(machine)
  await machine.destroy()
}

/** The release is installed as its own manual says. */
async function upgradeClone(machine: Machine): Promise<void> {
  await machine.addRegistryClient('npm')
  await machine.run(`cp -a /srv/shared/node/usr/local /usr/
    apt-get update -qq && apt-get install -qq --no-install-recommends git
    git clone --quiet --branch released /srv/shared/warren.git /opt/warren`)
  const page = await machine.run('cat /opt/warren/packages/docs/install.md')
  for (const { script } of blocksOf(page, 'Running as a systemd service')) await machine.run(script)
  await machine.run(ADD_ADMIN)
  await publishOrder(machine, 'from the release')

  await upgrade(machine, `RELEASE=current\n${example('upgrading.md', 'Rolling upgrade')}`, 1)
  await consolePage(machine)
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['from the release'])
  assert.equal(await machine.run('git -C /opt/warren status --porcelain'), '')
  passed('a clone of 0.3.0 is upgraded with its messages, and then has a console')
}

async function moveToPackage(machine: Machine): Promise<void> {
  const pid = await mainPid(machine, 'warren')
  const configuration = await machine.run(
    "echo 'heartbeat = 47' >>/etc/warren/warren.conf && cat /etc/warren/warren.conf",
  )
  await machine.run(`${INSTALL_PACKAGE}\napt-get purge -y warren`)
  assert.equal(await serviceState(machine), 'enabled active')
  assert.equal(await mainPid(machine, 'warren'), pid, "the package leaves the clone's service alone")

  await upgrade(machine, example('install.md', 'Moving from a clone to the package'), 1)
  await machine.run('rm -r /opt/warren /usr/local/bin/node')
  assert.match(
    await machine.run(`readlink /proc/${(await mainPid(machine, 'warren')).trim()}/exe`),
    /^\/usr\/lib\/warren\//,
  )
  assert.equal(
    await machine.run('readlink -f /etc/systemd/system/*.wants/warren.service'),
    '/usr/lib/systemd/system/warren.service\n',
  )
  assert.equal(await machine.run('cat /etc/warren/warren.conf'), configuration)
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['from the release'])
  passed('the service moves from the clone to the package, with its messages and its configuration')
}

async function checkSandbox(machine: Machine): Promise<void> {
  await machine.run(`install -d -o warren /srv/audit /srv/other /etc/systemd/system/warren.service.d
    printf '%s\\n' 'log.audit.dir = /srv/audit' 'management.http_log_dir = /var/log/warren/http' \\
      'listeners.tcp.low = 567' >>/etc/warren/warren.conf`)
  await machine.write(
    '/etc/systemd/system/warren.service.d/override.conf',
    example('install.md', "The service's sandbox"),
  )
  await machine.run('systemctl daemon-reload && systemctl restart warren')
  await publish(`${machine.address}:567`, ['orders'], 'through a low port')
  await consolePage(machine)
  const hasLogs = async (): Promise<boolean> =>
    /^\/srv\/audit\/.*^\/var\/log\/warren\/http\//ms.test(await machine.run('find /srv/audit /var/log/warren -type f'))
  await until('the audit log and the access log are written', hasLogs, WAIT_MS)

  const inService = 'nsenter --mount --target "$(systemctl show --value --property MainPID warren)"'
  await assert.rejects(machine.run(`${inService} touch /srv/other/file`), /Read-only file system/)
  passed(`the sandbox allows the logs and a drop-in's exceptions: ${await exposure(machine, 'warren.service')}`)

  // Node.js ends the name of a cache with the user id.
  await machine.run('ls /var/cache/warren-root/compiled/*-0/* /var/cache/warren/*-"$(id -u warren)"/*')
  await machine.run('cd /tmp && runuser -u warren -- ctl export_definitions own.json && test -s /tmp/own.json')
  await machine.run('ctl rotate_cookie && ctl ping')
  passed('ctl works for root and for the user warren, and both have a compile cache')

  await machine.run('systemctl kill --signal KILL warren')
  const hasRestarted = async (): Promise<boolean> =>
    (await machine.run('sleep 1; systemctl is-active warren; systemctl show --value -p NRestarts warren')) ===
    'active\n1\n'
  await until('systemd restarts the node', hasRestarted, WAIT_MS)
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['from the release', 'through a low port'])
  passed('systemd restarts a node that was killed')
}

/** Fails if the unit is not sandboxed well enough. */
async function exposure(machine: Machine, unit: string): Promise<string> {
  const report = await machine.run(`systemd-analyze security --threshold ${EXPOSURE_MAX} ${unit}`)
  return /exposure level .*: [\d.]+/.exec(report)?.[0] ?? report
}

async function checkBalancer(site: Site, node: Machine): Promise<void> {
  const balancer = await Machine.boot(site, 'balancer')
  const configuration = await node.run('cat /usr/lib/warren/deploy/haproxy.cfg')
  await balancer.run('mkdir deploy && apt-get update -qq')
  await balancer.write('deploy/haproxy.cfg', configuration.replace(/rmq-broker-test-\d+:/g, `${node.host}:`))
  await balancer.run(example('clustering.md', 'Load balancing with HAProxy'))
  assert.equal((await bodiesOf(balancer.address, 'orders')).length, 2)
  await balancer.destroy()
  passed('clustering.md puts HAProxy in front of the node')
}

async function checkNodeGroup(machine: Machine): Promise<void> {
  await machine.run(`ctl enable_feature_flag all
    echo 'nodes_per_machine = 2' >>/etc/warren/warren.conf
    systemctl restart warren`)
  assert.match(await machine.run('ctl cluster_status'), /rabbit-2@single, group: rabbit@single, status: running/)
  assert.equal((await bodiesOf(`${machine.address}:567`, 'orders')).length, 2)
  assert.equal(await machine.run('systemctl stop warren; systemctl show --value -p Result warren'), 'success\n')
  passed('the service starts and stops a node group')
}

async function checkTemplate(machine: Machine): Promise<void> {
  await machine.run('systemctl disable --now warren')
  await machine.run(`install -m 644 /usr/lib/warren/deploy/nodes.conf /etc/warren/nodes.conf
    systemctl enable --now warren@01 warren@02
    ctl -n rabbit02 join_cluster --ram rabbit01@single`)
  assert.equal(await machine.run('systemd-analyze verify warren.service warren@01.service 2>&1'), '')
  await machine.run('systemctl start warren@1')
  await awaitJournal(machine, 'warren@1', 'must have two digits')
  const status = JSON.parse(await machine.run('ctl -n rabbit02 status --formatter json'))
  assert.equal(status.vm_memory_high_watermark_limit, 2 ** 30)

  await machine.run(`ctl -n rabbit01 add_user admin ${PASSWORD}
    ctl -n rabbit01 set_permissions admin '.*' '.*' '.*'
    ctl -n rabbit02 set_policy all ^ '{"ha-mode":"all","ha-sync-mode":"automatic"}'`)
  await withChannel(`${machine.address}:5702`, (channel) => channel.assertQueue('jobs'))
  await publish(`${machine.address}:5702`, ['jobs'], 'through node 2')

  const { domains } = JSON.parse(await machine.run('ctl -n rabbit01 cluster_status --formatter json')).failure_domains
  assert.deepEqual([domains[0].name, domains[0].nodes], ['single', ['rabbit01@single', 'rabbit02@single']])

  await machine.run('systemctl stop warren@02')
  await awaitJournal(machine, 'warren@02', 'node is under maintenance')
  // Without -n, ctl selects the only running node, whose entry has survived the stop of the other.
  assert.match(await machine.run('ctl list_queues name leader messages'), /^jobs\trabbit01@single\t1$/m)
  passed(`the template runs two nodes: ${await exposure(machine, 'warren@01.service')}`)
}

function awaitJournal(machine: Machine, unit: string, text: string): Promise<void> {
  const isLogged = async (): Promise<boolean> =>
    (await machine.run(`sleep 1; journalctl --unit ${unit}`)).includes(text)
  return until(`${unit} logs '${text}'`, isLogged, WAIT_MS)
}
