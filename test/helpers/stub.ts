type Parts<T> =
  | T
  | (T extends (...args: infer Arguments) => infer Result
      ? (...args: Arguments) => Parts<Awaited<Result>> | Promise<Parts<Awaited<Result>>>
      : T extends object
        ? { [K in keyof T]?: Parts<T[K]> }
        : never);

/**
 * A value of which a test only provides the parts that the code under test reads. Unlike with a cast, the compiler
 * checks the names and types of those parts, so it finds the tests that a changed type has made wrong.
 */
export function stub<T>(parts: NoInfer<Parts<T>>): T {
  return parts as T;
}
