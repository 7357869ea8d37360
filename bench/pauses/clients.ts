import { join } from "node:path";
import type { Product } from "../../test/interop/broker.ts";
import { nodeClients, root } from "../../test/interop/cache.ts";
import { javaArgs } from "./java.ts";
import type { Options } from "./options.ts";

/** A client on one product. It has a column in the table. */
export interface Client {
  readonly title: string;
  readonly product: Product;
  /** It is followed by the bootstrap servers, the group, the input topic and the output topic. */
  readonly command: readonly [string, ...string[]];
  readonly isTransactional?: boolean;
  /** An instance of a peer that exits is started again, as a supervisor would do. That of a worker fails the run. */
  readonly isPeer?: boolean;
}

function program(name: string): [string, string] {
  return [process.execPath, join(import.meta.dirname, "programs", name)];
}

function worker(title: string, product: Product, clone: string): Client {
  return { title, product, command: [...program("worker.mjs"), clone, "plain"] };
}

function transactional(title: string, clone: string): Client {
  const command = [...program("worker.mjs"), clone, "transactional"] as const;
  return { title, product: "moldau", command, isTransactional: true };
}

export async function clientsOf({ products, baseline }: Options): Promise<Client[]> {
  const clients: Client[] = [];
  if (products.includes("moldau")) {
    clients.push(worker("worker", "moldau", root), transactional("transactional", root));
    if (baseline !== undefined) {
      clients.push(worker("baseline", "moldau", baseline));
      clients.push(transactional("baseline, transactional", baseline));
    }
  }
  if (products.includes("kafka")) {
    const java = ["java", "-Xmx256M", ...(await javaArgs("ServiceInstance"))] as const;
    const peer = { product: "kafka", isPeer: true } as const;
    clients.push(
      worker("Kafka: worker", "kafka", root),
      { ...peer, title: "Kafka: Java", command: [...java, "classic"] },
      { ...peer, title: "Kafka: Java, new protocol", command: [...java, "consumer"] },
      {
        ...peer,
        title: "Kafka: kafkajs",
        command: [...program("kafkajs.mjs"), await nodeClients()],
      },
    );
  }
  return clients;
}
