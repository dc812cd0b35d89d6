/**
 * Texts with two wordings. The recorded one is hashed into the state and the audit log, so it can
 * never change. People see the other one: client/review/plain-words.ts recognises a recorded text,
 * also from an old log, and rewords it. A text that is plain as recorded needs no entry.
 *
 * The tables are in base/ so that clients can read them without loading the state machine.
 */

/**
 * A name in braces is a placeholder. Its name decides what it matches in a recorded text:
 *
 * - `id`, `ourId`, `ids`: hashes, shown with eight digits
 * - `list`, `at`, `text`, `rest`: any text
 * - `why`: another recorded text, which is reworded too
 * - any other name: one word
 */
export type Wordings = readonly [recorded: string, shown: string]

export const placeholder = /\{(\w+)\}/g

type NamesIn<Text> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Name | NamesIn<Rest>
  : never

type Values<Name extends string = string> = Readonly<Record<Name, string | number>>

type Recorded<Text> = [NamesIn<Text>] extends [never]
  ? string
  : (values: Values<NamesIn<Text>>) => string

type Texts<Table extends Record<string, Wordings>> = {
  readonly [Name in keyof Table]: Recorded<Table[Name][0]>
} & { readonly wordings: readonly Wordings[] }

/**
 * Returns each recorded text by name: as a string, or as a function if it has placeholders.
 * `wordings` lists the entries in order. The first one that matches a text rewords it.
 */
export function defineTexts<const Table extends Record<string, Wordings>>(
  table: Table,
): Texts<Table> {
  const texts = Object.entries(table).map(([name, [recorded]]) => {
    const fill = (values: Values): string =>
      recorded.replace(placeholder, (_, key: string) => String(values[key]))
    return [name, recorded.includes('{') ? fill : recorded]
  })
  return { ...Object.fromEntries(texts), wordings: Object.values(table) } as Texts<Table>
}
