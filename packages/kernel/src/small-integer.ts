/**
 * Returns an equal number, in the form that V8 stores without a heap object if it is a signed 32-bit integer. The result
 * of arithmetic with a larger number is a float, which every object and map then holds in a box (decision 0048).
 */
export function asSmallInteger(integer: number): number {
  const truncated = integer | 0
  return truncated === integer ? truncated : integer
}
