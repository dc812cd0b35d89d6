/** Returns a function that reads once for the same arguments, and then repeats that answer. */
export function once<Subject, Options, Result>(
  read: (subject: Subject, options?: Options) => Promise<Result>,
): (subject: Subject, options?: Options) => Promise<Result> {
  const known = new Map<string, Promise<Result>>()
  return (subject, options) => {
    const key = JSON.stringify([subject, options])
    const answer = known.get(key) ?? read(subject, options)
    known.set(key, answer)
    return answer
  }
}
