/** Lets the type checker compare a partial fake with the port that it stands for. */

/**
 * Any subset of `Port`, at any depth, with plain strings and numbers for branded ones. Each member that is present must
 * match the port. A member that the port gains is not demanded: a test that needs it fails when it runs.
 */
export type Fake<Port> = Port extends string | number
  ? Unbranded<Port>
  : Port extends (...input: infer Input) => infer Output
    ? FakeFunction<Input, Output>
    : Port extends object
      ? FakeObject<Port>
      : Port

type Unbranded<Value> = Value extends object ? (Value extends string ? string : number) : Value

/** A method's parameters are bivariant, so a fake can accept only the inputs that its tests cause. */
type FakeFunction<Input extends unknown[], Output> = {
  call(...input: Input): [Output] extends [ReturnType<() => void>] ? unknown : Fake<Output>
}['call']

type FakeObject<Port> =
  Port extends Promise<infer Value>
    ? Promise<Fake<Value>>
    : Port extends Iterable<infer Item>
      ? Iterable<Fake<Item>>
      : { -readonly [Key in keyof Port]?: Fake<Port[Key]> | undefined }

/** Passes a fake where its port is expected. Unlike a cast, this fails to compile when the two disagree. */
export function fake<Port>(parts: NoInfer<Fake<Port>>): Port {
  return parts as Port
}
