// A cluster of either broker, as the walk through the commands sees it.
export interface CommandOutcome {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

export interface WalkedNode {
  readonly name: string
  readonly amqpPort: number
  readonly uri: string
  readonly httpPort: number
}

export interface CommandTarget {
  readonly name: string
  readonly nodes: readonly WalkedNode[]
  /** Where its files are; transcripts do not tell. */
  readonly folder: string
  /** One of RabbitMQ's programs, with `input` for its standard input. */
  run(program: string, args: readonly string[], input: string): Promise<CommandOutcome>
  /** Ends the process of the node of this number, or starts it again. */
  down(number: number): Promise<void>
  up(number: number): Promise<void>
}

export interface StartedTarget {
  readonly target: CommandTarget
  readonly close: () => Promise<void>
}
