/** A node for the tests of the control commands: real metadata, everything else in memory. */
import { fail, type NodeId, type NodeName, ok, type Result, Scheduler, SILENT_LOG } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import type {
  AppControl,
  AppState,
  ChangeRoleRefusal,
  ForceRefusal,
  JoinRefusal,
  ListenerSnapshot,
  NodeControl,
  NodeSnapshot,
  ResetRefusal,
  StartRefusal,
  UpdateContactsRefusal,
} from '@warren/operations'
import type { ControlReply, ControlRequest, Json } from '@warren/rpc'
import { NODE_TIMERS } from '../../platform/src/node-clock.ts'
import { ControlCommands } from '../src/control-commands.ts'
import { FakeApp, IDS, NAMES } from './fake-app.ts'
import { FakeSettings } from './fake-settings.ts'

export class FakeNode implements NodeControl {
  readonly name: NodeName
  readonly id: NodeId
  readonly running = new FakeApp()
  appState: AppState = 'running'
  isBlank = false
  otherMembers: readonly NodeName[] = [NAMES.b]
  storedMembership = { contacts: [] }
  noteFormationCaller(): void {}
  awaited: string | undefined
  /** Resolves when the application is to have started. */
  starts: Promise<void> = Promise.resolve()
  calls: string[] = []
  startRefusal: StartRefusal | undefined
  resetRefusal: ResetRefusal | undefined
  updateRefusal: UpdateContactsRefusal | undefined
  forceRefusal: ForceRefusal | undefined
  changeRoleOutcome: Result<'changed' | 'same', ChangeRoleRefusal> = ok('changed')
  readonly cookie = { hash: 'hash of the cookie', invent: () => 'sealed', take: () => undefined }
  /** Ports that nobody can connect to. */
  deafPorts: number[] = []
  joinOutcome: Result<'joined' | 'alreadyMember', JoinRefusal> = ok('joined')
  /** States that `awaitRunning` resolves to, one after another; then the present one. */
  states: AppState[] = []
  facts: Partial<NodeSnapshot> = {}
  readonly scheduler = new Scheduler(NODE_TIMERS)
  readonly settings = new FakeSettings()

  constructor(which: 'a' | 'b' = 'a') {
    this.name = NAMES[which]
    this.id = IDS[which]
  }

  app(): AppControl | undefined {
    return this.appState === 'running' || this.appState === 'paused' ? this.running : undefined
  }
  promoteSite(): ReturnType<NodeControl['promoteSite']> {
    throw new Error('a test of a promotion replaces this method')
  }
  async startApp(): Promise<Result<void, StartRefusal>> {
    this.calls.push('startApp')
    await this.starts
    return this.startRefusal === undefined ? ok(undefined) : fail(this.startRefusal)
  }
  async stopApp(): Promise<void> {
    this.calls.push('stopApp')
  }
  async reset(): Promise<Result<void, ResetRefusal>> {
    this.calls.push('reset')
    return this.resetRefusal === undefined ? ok(undefined) : fail(this.resetRefusal)
  }
  async forceReset(): Promise<void> {
    this.calls.push('forceReset')
  }
  async whyDataIsKept() {
    return 'the definitions have changed'
  }
  async savedOnDisk() {
    return []
  }
  async lastMetadata() {
    return this.running.metadata
  }
  async changeRole(role: MemberRole): Promise<Result<'changed' | 'same', ChangeRoleRefusal>> {
    this.calls.push(`change to ${role}`)
    return this.changeRoleOutcome
  }
  async connects({ port }: ListenerSnapshot): Promise<boolean> {
    return !this.deafPorts.includes(port)
  }
  async joinCluster(seed: NodeName, role: MemberRole): Promise<Result<'joined' | 'alreadyMember', JoinRefusal>> {
    this.calls.push(`join ${seed} ${role}`)
    return this.joinOutcome
  }
  async updateContacts(seed: NodeName): Promise<Result<void, UpdateContactsRefusal>> {
    this.calls.push(`update from ${seed}`)
    return this.updateRefusal === undefined ? ok(undefined) : fail(this.updateRefusal)
  }
  async forceBoot(forget?: NodeName): Promise<Result<void, ForceRefusal>> {
    this.calls.push(`force ${forget ?? ''}`)
    return this.forceRefusal === undefined ? ok(undefined) : fail(this.forceRefusal)
  }
  stop(): void {
    this.calls.push('stop')
  }
  async awaitRunning(timeoutMs: number): Promise<AppState> {
    this.calls.push(`await ${timeoutMs}`)
    return this.states.shift() ?? this.appState
  }
  snapshot(): NodeSnapshot {
    return { ...SNAPSHOT, name: this.name, ...this.facts }
  }
  environment(): { readonly [key: string]: Json } {
    return { heartbeat: 60 }
  }
  isDefaultPassword(storedHash: string): boolean {
    return storedHash === this.hashPassword('guest')
  }
  hashPassword(password: string): string {
    return `hash of ${password}`
  }
  verifyPassword(storedHash: string, password: string): boolean {
    return storedHash === `hash of ${password}`
  }
}

const SNAPSHOT: NodeSnapshot = {
  name: NAMES.a,
  osProcessId: 42,
  operatingSystem: 'Linux',
  uptimeSeconds: 99,
  version: '0.1.0',
  rabbitmqVersion: '3.13.7',
  runtimeVersion: 'v24.0.0',
  dataDirectory: '/data',
  configFiles: [],
  logFiles: ['<stdout>'],
  tags: {},
  product: { name: 'Warren', version: '0.1.0' },
  alarms: [],
  alarmsSinceMs: {},
  vhostAlarms: [],
  memoryUses: [],
  clockAheadMs: 0,
  differingSettings: [],
  authMechanisms: ['PLAIN', 'AMQPLAIN'],
  protocolPlugins: [],
  processors: 1,
  targetClusterSize: 1,
  duplicates: [],
  listeners: [{ interface: '[::]', port: 5672, protocol: 'amqp', purpose: 'AMQP 0-9-1' }],
  memory: { totalBytes: 1000, parts: [['heap', 400]] },
  memoryLimitBytes: 0,
  diskFreeBytes: 10,
  diskFreeLimitBytes: 0,
  fileDescriptors: { total: 1, totalLimit: 2, sockets: 3, socketsLimit: 4 },
  netTicktimeSeconds: 2,
  connectionCount: 1,
  loopDelayMsBySecond: [3, 12, 4],
  loopDelayCpuMsBySecond: [3, 7, 4],
  keptAside: [],
}

/** One command, as ctl asks it. */
export async function run(
  node: FakeNode,
  command: string,
  args: readonly string[] = [],
  extra: Partial<ControlRequest> = {},
): Promise<{ reply: ControlReply; rows: Json[] }> {
  const rows: Json[] = []
  const request: ControlRequest = { command, arguments: args, options: {}, ...extra }
  const reply = await new ControlCommands({ node, log: SILENT_LOG }).execute(request, (row) => rows.push(row))
  return { reply, rows }
}
