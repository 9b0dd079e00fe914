/** Creates what an embedded broker has besides its configuration: the option `definitions`, and a user for its URL. */
import { randomBytes } from 'node:crypto'
import type { Config } from '@warren/config'
import type { Log, UserName, VhostName } from '@warren/kernel'
import type { Command } from '@warren/model'
import { actionErrorText, type DefinitionsFile, type ImportPlace, sectionOf } from '@warren/operations'
import { importAll } from '../node/load-definitions.ts'

const OWN_USER = 'warren-embedded' as UserName
const ALL = { configure: '.*', write: '.*', read: '.*' }
/** The import waits for a quorum, which a cluster whose nodes all run has within seconds. */
const IMPORT_MS = 60_000

export interface BrokerLogin {
  readonly username: string
  readonly password: string
}

export class InitialDefinitions {
  readonly #file: DefinitionsFile | undefined
  readonly #config: Config
  readonly #ownPassword = randomBytes(18).toString('base64url')

  constructor(file: DefinitionsFile | undefined, config: Config) {
    this.#file = file
    this.#config = config
  }

  /** Resolves to the login for the URL. */
  async apply(place: ImportPlace, log: Log): Promise<BrokerLogin> {
    const { defaultUser, defaultPassword, definitionsFile } = this.#config
    const file = this.#file
    if (file !== undefined) {
      // An import gives its user all permissions in the virtual hosts that it creates.
      const isListed = sectionOf(file.document, 'users').some(({ name }) => name === defaultUser)
      const user = isListed ? {} : { user: defaultUser as UserName }
      await importAll(place, [file], { config: this.#config, log, signal: AbortSignal.timeout(IMPORT_MS), ...user })
    }
    const hasDefinitions = file !== undefined || definitionsFile !== undefined
    if (!hasDefinitions || this.#canDefaultUserLogIn(place)) return { username: defaultUser, password: defaultPassword }
    await this.#addOwnUser(place)
    return { username: OWN_USER, password: this.#ownPassword }
  }

  #canDefaultUserLogIn({ node, app: { metadata } }: ImportPlace): boolean {
    const { defaultUser, defaultPassword, defaultVhost } = this.#config
    const user = metadata.user(defaultUser as UserName)
    if (user === undefined || !node.verifyPassword(user.passwordHash, defaultPassword)) return false
    return [...metadata.permissions()].some(
      (one) => one.user === user.name && one.vhost === (defaultVhost as VhostName),
    )
  }

  /** Adding `guest` instead would give a known password to a broker whose definitions have left that user out. */
  async #addOwnUser({ node, app }: ImportPlace): Promise<void> {
    const user = { name: OWN_USER, passwordHash: node.hashPassword(this.#ownPassword) }
    const commands: readonly Command[] = [
      app.metadata.user(OWN_USER) === undefined
        ? { kind: 'addUser', ...user, tags: ['administrator'] }
        : { kind: 'changePassword', ...user },
      ...Array.from(app.metadata.vhosts(), ({ name }) => ({
        kind: 'setPermissions' as const,
        user: OWN_USER,
        vhost: name,
        ...ALL,
      })),
    ]
    for (const command of commands) {
      const outcome = await app.propose(command)
      if (!outcome.ok) throw new Error(`the user ${OWN_USER} cannot be created: ${actionErrorText(outcome.error)}`)
    }
  }
}
