import { Injectable } from "@nestjs/common";

/** Stands for a service that can be unavailable. */
@Injectable()
export class PaymentGateway {
  /** The charged cents by order. An order can arrive twice, and is then charged once. */
  readonly charged = new Map<string, number>();
  isAvailable = true;

  async charge(order: string, cents: number): Promise<void> {
    if (!this.isAvailable) throw new Error("the gateway is unavailable");
    this.charged.set(order, cents);
  }
}
