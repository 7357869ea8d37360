/** Messages between the supervisor and the services, for the buttons of the page. The shop's business uses only topics. */

/** Actions on the page. */
export type Action =
  | { readonly kind: "stop-payments" }
  | { readonly kind: "start-payments" }
  | { readonly kind: "add-payments" }
  | { readonly kind: "remove-payments" }
  | { readonly kind: "slow-gateway"; readonly isOn: boolean }
  | { readonly kind: "gateway-outage"; readonly isOn: boolean }
  | { readonly kind: "register-vouchers" }
  | { readonly kind: "black-friday"; readonly isOn: boolean }
  | { readonly kind: "traffic"; readonly perSecond: number }
  | { readonly kind: "replay" }
  | { readonly kind: "kill-broker"; readonly id: number }
  | { readonly kind: "kill-brokers" };

/** From the supervisor to services. */
export type ToService =
  | { readonly kind: "gateway"; readonly state: GatewayState }
  | { readonly kind: "traffic"; readonly perSecond: number }
  | { readonly kind: "stage"; readonly stage: Stage };

/** From services to the supervisor. */
export type FromService =
  | { readonly kind: "ready"; readonly address?: string }
  | { readonly kind: "action"; readonly action: Action };

/** How the payment gateway behaves. */
export interface GatewayState {
  /** Time that a payment takes. */
  readonly delayMs: number;
  /** Until this time every payment fails. */
  readonly downUntilMs: number;
  /** The gateway knows the vouchers of the orders that were placed up to this time. */
  readonly vouchersUntilMs: number;
}

/** State of the demo. */
export interface Stage {
  readonly services: readonly { readonly name: string; readonly pid: number }[];
  readonly payments: number;
  readonly isGatewaySlow: boolean;
  readonly gatewayDownUntilMs: number;
  readonly isBlackFriday: boolean;
  readonly perSecond: number;
  /** The cluster of the shop, or another one. */
  readonly broker: "up" | "down" | "elsewhere";
  readonly replays: number;
  /** Address of the broker's console, if it has one. */
  readonly console?: string;
  /** By the name of the service, such as `payments`. */
  readonly statuses?: Readonly<Record<string, ServiceStatus>>;
  /** The ids of the shop's own brokers whose process has ended and is not ready again. */
  readonly brokersDown?: readonly number[];
  /** The name of the replay that was started last. */
  readonly newestReplay?: string;
}

/** `restarting` follows a crash. */
export type Status = "starting" | "running" | "stopping" | "stopped" | "restarting";

export interface ServiceStatus {
  readonly status: Status;
  readonly sinceMs: number;
}
