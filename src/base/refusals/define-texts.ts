/**
 * Recorded texts that people see in other words. A recorded text is hashed into the state and the audit log, so it can
 * never change. review/shown-texts.ts has the other wording. A text that is plain as recorded needs no entry,
 * unless code must recognise it, which read-texts.ts does.
 *
 * The tables are in base/ so that clients can read them without loading the state machine.
 */

export const placeholder = /\{(\w+)\}/g

type NamesIn<Text> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Name | NamesIn<Rest>
  : never

type Values<Name extends string = string> = Readonly<Record<Name, string | number>>

type Recorded<Text> = [NamesIn<Text>] extends [never]
  ? string
  : (values: Values<NamesIn<Text>>) => string

type Texts<Table extends Record<string, string>> = {
  readonly [Name in keyof Table]: Recorded<Table[Name]>
} & { readonly templates: Table }

/** Returns each text by name: as a string, or as a function if it has placeholders, which are names in braces. */
export function defineTexts<const Table extends Record<string, string>>(
  templates: Table,
): Texts<Table> {
  const texts = Object.entries(templates).map(([name, template]) => {
    const fill = (values: Values): string =>
      template.replace(placeholder, (_, key: string) => String(values[key]))
    return [name, template.includes('{') ? fill : template]
  })
  return { ...Object.fromEntries(texts), templates } as Texts<Table>
}
